import type { VNode } from 'preact';
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import type { LogLineResource, LogSearchParams } from '../../src/api/monitoring/log-search.ts';
import { formatLogTime } from '../../src/lib/text/log-time.ts';
import type { AppProps } from '../app/props.ts';
import { withoutCodes } from '../lib/format.ts';
import { appLink, withQuery } from '../lib/route.ts';
import { Prose } from '../parts/basics.tsx';
import { Failure, Warnings } from '../parts/notice.tsx';
import { useFirstHits, useFoundLines, type FoundLines } from './found-lines.ts';
import { LogRow } from './log-row.tsx';
import { firstOfEachKind, SUSPECT_WORDS } from './suspects.ts';

/** The query in the address. `at` is the time of a line, and asks for the lines around it. */
export type Asked = { readonly [Name in 'since' | 'until' | 'process' | 'source' | 'grep' | 'at']?: string };
type Props = AppProps & { readonly asked: Asked };

export function FoundLog({ app, asked }: Props): VNode {
  const [back, forth] = searchesOf(asked);
  const earlier = useFoundLines(app.id, back);
  const later = useFoundLines(app.id, forth);
  const rows = useMemo(
    () =>
      [...earlier.lines, ...later.lines].map((line, at) => (
        <FoundRow key={at - earlier.lines.length} app={app} asked={asked} line={line} />
      )),
    [earlier.lines, later.lines],
  );
  const box = useRef<HTMLDivElement>(null);
  const shownEarlier = useRef(0);
  // Brings the place where the new lines meet the old ones to the middle. At first, that is the hit or the end.
  useLayoutEffect(() => {
    const row = box.current?.querySelectorAll('div')[earlier.lines.length - shownEarlier.current - 1];
    centre(row);
    if (!later.isBusy) shownEarlier.current = earlier.lines.length;
  }, [earlier.lines, later.isBusy]);
  // Turning a phone wraps the lines differently, which would move the hit out of sight.
  useLayoutEffect(() => {
    const observer = new ResizeObserver(() =>
      centre(box.current?.querySelector<HTMLElement>('[aria-current=true]')),
    );
    if (box.current !== null) observer.observe(box.current);
    return () => observer.disconnect();
  }, []);
  const error = earlier.error ?? later.error;
  const { notes } = back === null ? later : earlier;
  return (
    <>
      <Failure error={error} />
      <Warnings messages={[...new Set([...earlier.warnings, ...later.warnings])]} />
      {asked.since !== undefined && asked.grep === undefined && rows.length > 0 && (
        <Suspects app={app} asked={asked} />
      )}
      <div ref={box} class="output" role="log" aria-live="off" aria-label="Log lines" tabIndex={0}>
        <More label="Earlier lines" from={earlier} />
        {rows}
        {rows.length === 0 && earlier.next === null && later.next === null && 'No lines match.'}
        <More label="Later lines" from={later} />
      </div>
      <p class="muted" role="status">
        <Prose text={notes.map((note) => `${note}.`).join(' ')} />
      </p>
    </>
  );
}

/** Unlike `scrollIntoView`, this leaves the page where it is. */
function centre(row: HTMLElement | null | undefined): void {
  row?.parentElement?.scrollTo(0, row.offsetTop - row.parentElement.clientHeight / 2);
}

/** A traceback would be lost among the requests of a busy app. */
function Suspects({ app, asked }: Props): VNode | null {
  const { since, until } = asked;
  const lines = firstOfEachKind(
    useFirstHits(
      app.id,
      SUSPECT_WORDS.map((words) => ({ ...words, since, until, from: 'oldest' })),
    ),
  );
  if (lines.length === 0) return null;
  return (
    <div class="output suspects" role="group" aria-label="First errors">
      <strong>The first errors in this range</strong>
      {lines.map((line) => (
        <FoundRow app={app} asked={asked} line={line} />
      ))}
    </div>
  );
}

function FoundRow({
  app,
  asked,
  line: { time, source, dyno, text },
}: Props & { readonly line: LogLineResource }): VNode {
  // The cause of a failed request is in the lines of other processes.
  const around = withQuery(appLink(app.name, 'logs'), {
    at: time,
    process: dyno === 'router' ? undefined : dyno,
  });
  return (
    <LogRow
      line={{ time, source: `${source}[${dyno}]`, text: withoutCodes(text) }}
      link={asked.at === undefined ? around : undefined}
      grep={asked.grep}
      isCurrent={time === asked.at}
    />
  );
}

function More({
  label,
  from: { next, isBusy, error, more },
}: {
  readonly label: string;
  readonly from: FoundLines;
}): VNode | null {
  if (next === null) return null;
  return (
    <button disabled={isBusy} onClick={more}>
      {isBusy ? 'Searching…' : error === null ? label : 'Try again'}
    </button>
  );
}

/** The searches that go back and forth in time. */
function searchesOf({
  at,
  since,
  until,
  source,
  grep,
  process: dyno,
}: Asked): readonly [LogSearchParams | null, LogSearchParams | null] {
  const back = { since, until, source, grep, dyno, from: 'newest' } as const;
  const forth = { ...back, from: 'oldest' } as const;
  if (at === undefined) return since === undefined ? [back, null] : [null, forth];
  const atUs = Date.parse(at) * 1_000 + Number(/\.\d{3}(\d{3})/.exec(at)?.[1] ?? 0);
  return [atUs > 0 ? { ...back, until: formatLogTime(atUs - 1) } : null, { ...forth, since: at }];
}
