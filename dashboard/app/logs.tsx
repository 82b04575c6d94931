import type { VNode } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { pathOf, request, type ApiError } from '../lib/api.ts';
import { filterLines, LogBuffer, type Line } from '../lib/log-buffer.ts';
import { useRepeat } from '../lib/repeat.ts';
import { readStream } from '../lib/stream.ts';
import { Badge, Section } from '../parts/basics.tsx';
import { Failure } from '../parts/notice.tsx';
import { Terminal } from '../parts/terminal.tsx';
import type { AppProps } from './props.ts';

type Tail = { readonly lines: readonly Line[]; readonly error: ApiError | null };

const BACKLOG_LINES = 300;
/** A busy app sends lines faster than a phone can draw them. */
const DRAW_MS = 200;
const CLOCK = new Intl.DateTimeFormat('en', { timeStyle: 'medium', hourCycle: 'h23' });

export function Logs({ app }: AppProps): VNode {
  const { lines, error } = useTail(app.id);
  const [filter, setFilter] = useState('');
  const [frozen, setFrozen] = useState<readonly Line[] | null>(null);
  const shown = frozen ?? lines;
  const rows = useMemo(() => filterLines(shown, filter).map(rowOf), [shown, filter]);
  const tools = (
    <>
      <Badge state={frozen ? 'paused' : error ? 'reconnecting' : 'live'} />
      <input
        type="search"
        aria-label="Filter"
        placeholder="Filter"
        autocapitalize="off"
        onInput={(event) => setFilter(event.currentTarget.value)}
      />
      <button onClick={() => setFrozen(frozen ? null : lines)}>{frozen ? 'Resume' : 'Pause'}</button>
    </>
  );
  return (
    <Section title="Logs" tools={tools}>
      {error?.status !== null && <Failure error={error} />}
      <Terminal label="Log lines">
        {rows}
        {rows.length === 0 && (shown.length === 0 ? 'Waiting for log lines…' : 'No lines match the filter.')}
      </Terminal>
    </Section>
  );
}

function rowOf({ key, time, source, text }: Line): VNode {
  return (
    <div key={key}>
      <time dateTime={time} title={time}>
        {CLOCK.format(Date.parse(time) || 0)}
      </time>{' '}
      <span class={source.startsWith('app') ? 'from-app' : 'from-platform'}>{source}</span> <bdi>{text}</bdi>
    </div>
  );
}

/** Each connection opens a new log session, because an agent forgets its sessions when it restarts. */
function useTail(app: string): Tail {
  const buffer = useMemo(() => new LogBuffer(), [app]);
  const [lines, setLines] = useState(buffer.lines);
  const [error, setError] = useState<ApiError | null>(null);
  useEffect(() => {
    const timer = setInterval(() => setLines(buffer.lines), DRAW_MS);
    return () => clearInterval(timer);
  }, [buffer]);
  useRepeat(app, {
    async run(signal) {
      const options = { body: { tail: true, lines: BACKLOG_LINES }, signal };
      const { body } = await request('POST', `/apps/${app}/log-sessions`, options);
      setError(null);
      const headers = { 'Last-Event-ID': buffer.resume() };
      await readStream(pathOf(body.logplex_url), { signal, headers, onText: (text) => buffer.push(text) });
      return 1_000;
    },
    onError: setError,
  });
  return { lines, error };
}
