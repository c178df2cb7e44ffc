import { render } from "preact";
import { App, JobsApp } from "./app.tsx";
import "uplot/dist/uPlot.min.css";
import "./styles/base.css";
import "./styles/frame.css";
import "./styles/parts.css";
import "./styles/config.css";
import "./styles/lists.css";

const container = document.querySelector("#console");
if (container !== null) {
  render(container.hasAttribute("data-jobs") ? <JobsApp /> : <App />, container);
}
