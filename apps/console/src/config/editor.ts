// The file view loads this module on demand.
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { json } from "@codemirror/lang-json";
import { yaml } from "@codemirror/lang-yaml";
import {
  bracketMatching,
  foldGutter,
  HighlightStyle,
  syntaxHighlighting,
} from "@codemirror/language";
import { lintGutter, setDiagnostics } from "@codemirror/lint";
import {
  highlightSelectionMatches,
  openSearchPanel,
  search,
  searchKeymap,
} from "@codemirror/search";
import { EditorState } from "@codemirror/state";
import {
  EditorView,
  highlightActiveLineGutter,
  highlightSpecialChars,
  keymap,
  lineNumbers,
} from "@codemirror/view";
import { tags } from "@lezer/highlight";

const COLORS = HighlightStyle.define([
  { tag: tags.propertyName, color: "var(--accent)" },
  { tag: tags.string, color: "var(--good)" },
  { tag: [tags.number, tags.bool, tags.null, tags.typeName], color: "var(--warning)" },
  { tag: [tags.comment, tags.meta], color: "var(--quiet)" },
]);
const SURFACE = { background: "var(--sunken)", color: "var(--text)", border: "none" };
const CONTROL = {
  background: "var(--surface)",
  border: "1px solid var(--edge)",
  borderRadius: "6px",
  fontSize: "13px",
};
const THEME = EditorView.theme({
  "&": { height: "100%", fontSize: "13px" },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { fontFamily: "var(--mono)", lineHeight: "1.6" },
  ".cm-content": { caretColor: "var(--text)" },
  ".cm-gutters": { ...SURFACE, color: "var(--quiet)" },
  ".cm-activeLineGutter, .cm-foldPlaceholder": { background: "var(--line)", color: "var(--text)" },
  ".cm-panels, .cm-tooltip": SURFACE,
  ".cm-panels-top": { borderBottom: "1px solid var(--line)" },
  ".cm-panel.cm-search button, .cm-textfield": { ...CONTROL, color: "inherit" },
  ".cm-searchMatch, .cm-selectionMatch": { background: "#f59e0b44" },
  ".cm-lintRange-error": { backgroundColor: "#ef444422" },
});

/** Chromium would copy the color of replaced text into a style attribute, which the content security policy forbids. */
const REPLACEMENT = EditorView.domEventHandlers({
  beforeinput({ inputType, data }, view) {
    const { readOnly, selection } = view.state;
    if (inputType !== "insertText" || data === null || selection.main.empty || readOnly) {
      return false;
    }
    view.dispatch(view.state.replaceSelection(data), {
      userEvent: "input.type",
      scrollIntoView: true,
    });
    return true;
  },
});

export interface Shown {
  readonly text: string;
  readonly format: string;
  readonly isReadOnly: boolean;
}

/** An editor for YAML and JSON. */
export class Editor {
  readonly #view: EditorView;
  readonly #onInput: (text: string) => void;
  #mode = "";
  #isLocked = false;

  constructor(host: HTMLElement, onInput: (text: string) => void) {
    // In a shadow root, CodeMirror needs no <style> element, which the content security policy forbids.
    const root = host.attachShadow({ mode: "open" });
    this.#view = new EditorView({
      parent: root,
      root,
      // A change filter would let an undo pass.
      dispatchTransactions: (all, view) =>
        view.update(this.#isLocked && all.some(({ docChanged }) => docChanged) ? [] : all),
    });
    this.#onInput = onInput;
  }

  /** Keeps the cursor and the undo history if the editor already shows this. */
  show({ text, format, isReadOnly }: Shown): void {
    const mode = `${format} ${isReadOnly}`;
    if (mode === this.#mode && text === this.#view.state.doc.toString()) {
      return;
    }
    this.#mode = mode;
    const extensions = [
      [lintGutter(), lineNumbers(), foldGutter(), highlightActiveLineGutter()],
      [history(), bracketMatching(), highlightSpecialChars(), highlightSelectionMatches()],
      [THEME, syntaxHighlighting(COLORS), format === "json" ? json() : yaml()],
      [search({ top: true }), REPLACEMENT],
      keymap.of([...defaultKeymap, ...historyKeymap, ...searchKeymap]),
      EditorState.readOnly.of(isReadOnly),
      EditorView.contentAttributes.of({ "aria-label": "Settings file", tabindex: "0" }),
      EditorView.updateListener.of(({ docChanged, state }) => {
        if (docChanged) {
          this.#onInput(state.doc.toString());
        }
      }),
    ];
    this.#view.setState(EditorState.create({ doc: text, extensions }));
  }

  /** Marks the line that a message names, and moves the cursor there. Any other message clears the mark. */
  mark(message: string): void {
    const view = this.#view;
    const [, number, column = "1"] = /\bline (\d+)(?:,? column (\d+))?/u.exec(message) ?? [];
    if (number === undefined) {
      view.dispatch(setDiagnostics(view.state, []));
      return;
    }
    const { doc } = view.state;
    const { from, to } = doc.line(Math.max(1, Math.min(doc.lines, Number(number))));
    const anchor = Math.min(to, from + Math.max(0, Number(column) - 1));
    view.dispatch(setDiagnostics(view.state, [{ from, to, severity: "error", message }]), {
      selection: { anchor },
      effects: EditorView.scrollIntoView(anchor, { y: "nearest", yMargin: 80 }),
    });
    view.focus();
  }

  /** Ignores edits, and keeps the cursor. */
  lock(isLocked: boolean): void {
    this.#isLocked = isLocked;
  }

  search(): void {
    openSearchPanel(this.#view);
  }

  close(): void {
    this.#view.destroy();
  }
}
