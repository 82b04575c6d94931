import type { VNode } from 'preact';
import { Prose } from '../parts/basics.tsx';

type Props = { readonly outcome: string; readonly notes?: readonly string[] | undefined };

/** What an action did, and what the agent has to add. */
export function Notes({ outcome, notes = [] }: Props): VNode {
  return (
    <>
      {[outcome, ...notes].map((text) => (
        <p>
          <Prose text={text} />
        </p>
      ))}
    </>
  );
}
