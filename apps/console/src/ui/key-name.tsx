/** Shows a key, and lets it wrap after its separators. */
export function KeyName({ name }: { readonly name: string }) {
  return (
    <bdi>
      {name
        .split(/(?<=[/._])/u)
        .flatMap((part, at) => (at === 0 ? [part] : [<wbr key={at} />, part]))}
    </bdi>
  );
}
