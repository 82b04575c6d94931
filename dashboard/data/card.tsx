import type { ComponentChildren, VNode } from 'preact';
import { Badge, Prose } from '../parts/basics.tsx';

type Props = {
  readonly name: string;
  readonly state: string;
  /** Values by label. An undefined one is left out. */
  readonly facts: Readonly<Record<string, string | undefined>>;
  readonly details?: ComponentChildren;
  /** The buttons. */
  readonly children: ComponentChildren;
};

export function Card({ name, state, facts, details, children }: Props): VNode {
  return (
    <div class="card stack store" role="group" aria-label={name}>
      <div class="row">
        <b>{name}</b>
        <Badge state={state} />
      </div>
      <dl>
        {Object.entries(facts).map(
          ([label, text]) =>
            text !== undefined && (
              <>
                <dt class="muted">{label}</dt>
                <dd>
                  <Prose text={text} />
                </dd>
              </>
            ),
        )}
      </dl>
      {details}
      <div class="row">{children}</div>
    </div>
  );
}
