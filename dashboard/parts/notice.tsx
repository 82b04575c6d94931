import type { ComponentChildren, VNode } from 'preact';
import type { ApiError } from '../lib/api.ts';
import type { Resource } from '../lib/resource.ts';
import { Empty, Paragraphs, Prose, type Tone } from './basics.tsx';

type Props = {
  readonly tone: Tone;
  readonly message: string;
  readonly detail?: string | undefined;
  readonly hint?: string | undefined;
  readonly children?: ComponentChildren;
};

const MARKS: Readonly<Record<Tone, string>> = { good: '✓', info: 'i', warning: '!', error: '×' };

export function Notice({ tone, message, detail, hint, children }: Props): VNode {
  return (
    <div class={`notice ${tone}`}>
      <span class="mark" role="img" aria-label={tone}>
        {MARKS[tone]}
      </span>
      <div>
        <strong>
          <Prose text={message} />
        </strong>
        {[detail, hint].map(
          (text) =>
            text !== undefined && (
              <p>
                <Prose text={text} />
              </p>
            ),
        )}
        {children}
      </div>
    </div>
  );
}

export function Failure({ error }: { readonly error: ApiError | null }): VNode | null {
  return (
    error && (
      <div role="alert">
        <Notice tone="error" message={error.message} hint={error.hint} />
      </div>
    )
  );
}

type LoadedProps<T> = { readonly from: Resource<T>; readonly children: (data: T) => ComponentChildren };

export function Loaded<T>({ from, children }: LoadedProps<T>): VNode {
  const { data, error, hasMore } = from;
  if (data === null) return error === null ? <Empty text="Loading…" /> : <Failure error={error} />;
  // The shell reports a silent peer once for the whole page.
  return (
    <>
      {error?.status !== null && <Failure error={error} />}
      {children(data)}
      {hasMore && !('showMore' in from) && (
        <Notice tone="info" message="This list is too long to show in full" hint="The CLI shows all of it" />
      )}
    </>
  );
}

export function Warnings({ messages }: { readonly messages: readonly string[] }): VNode {
  return (
    <>
      {messages.map((message) => (
        <Notice tone="warning" message={message} />
      ))}
    </>
  );
}

type ChangedProps = { readonly text: string; readonly warnings: readonly string[] };

/** What an action did, and the warnings of the agent. */
export function Changed({ text, warnings }: ChangedProps): VNode {
  return (
    <>
      <p>{text}</p>
      <Warnings messages={warnings} />
    </>
  );
}

type NotesProps = { readonly outcome: string; readonly notes?: readonly string[] | undefined };

/** What an action did, and what the agent has to add. */
export function Notes({ outcome, notes = [] }: NotesProps): VNode {
  return <Paragraphs texts={[outcome, ...notes]} />;
}
