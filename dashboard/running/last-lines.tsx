import type { ComponentChildren, VNode } from 'preact';

type Props = {
  readonly lines: readonly string[];
  readonly isOpen: boolean;
  /** Says what has ended. */
  readonly children: ComponentChildren;
};

export function LastLines({ lines, isOpen, children }: Props): VNode {
  if (lines.length === 0) return <p>{children}</p>;
  return (
    <details open={isOpen}>
      <summary>{children}</summary>
      <div class="output" role="group" aria-label="Last lines" tabIndex={0}>
        {lines.map((line, at) => (
          <div key={at}>{line}</div>
        ))}
      </div>
    </details>
  );
}
