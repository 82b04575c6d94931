import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { TabProps } from '../app/props.ts';
import { formatMoment } from '../lib/format.ts';
import { appLink, useRouteQuery, withQuery } from '../lib/route.ts';
import { Field, optionalOf, Select } from '../parts/fields.tsx';
import { FoundLog, type Asked } from './found-log.tsx';
import { LiveLog } from './live-log.tsx';

/** No process type has a space in its name. */
const APP_OUTPUT = 'App output';

/** Follows the log, unless the address holds a search. */
export function LogsTab({ app, overview }: TabProps): VNode {
  const query = useRouteQuery();
  return (
    <Search
      key={`${app.id}?${query.toString()}`}
      app={app}
      overview={overview}
      asked={Object.fromEntries(query)}
    />
  );
}

function Search({ app, overview, asked }: TabProps & { readonly asked: Asked }): VNode {
  const [filter, setFilter] = useState('');
  const [round, setRound] = useState(0);
  const live = appLink(app.name, 'logs');
  const isLive = Object.keys(asked).length === 0;
  const chosen = asked.process ?? (asked.source === 'app' ? APP_OUTPUT : '');
  const processes = new Set([
    APP_OUTPUT,
    ...app.formation.map(({ type }) => type),
    'router',
    'postgres',
    'api',
    chosen || APP_OUTPUT,
  ]);
  function submit(event: SubmitEvent & { readonly currentTarget: HTMLFormElement }): void {
    event.preventDefault();
    const form = new FormData(event.currentTarget);
    const [since, until, process, grep] = ['since', 'until', 'process', 'grep'].map((name) =>
      optionalOf(form, name),
    );
    const link = withQuery(live, {
      since,
      until,
      ...(process === APP_OUTPUT ? { source: 'app' } : { process }),
      grep,
    });
    if (link === location.hash) setRound(round + 1);
    else location.hash = link;
  }
  return (
    <section aria-label="Logs" class="logs">
      <form role="search" aria-label="Log" onSubmit={submit}>
        <Field label="Text" name="grep" type="search" value={asked.grep} onInput={setFilter} isOptional />
        <Field
          label="Since"
          name="since"
          value={readable(asked.since)}
          placeholder="1h or 03:00"
          isOptional
        />
        <Field label="Until" name="until" value={readable(asked.until)} placeholder="now" isOptional />
        <Select
          label="Process"
          name="process"
          value={chosen}
          options={[{ value: '', label: 'All' }, ...processes]}
        />
        <div class="row">
          <button class="primary">Search</button>
          {!isLive && <a href={live}>Live</a>}
        </div>
      </form>
      {isLive ? (
        <LiveLog app={app} overview={overview} filter={filter} />
      ) : (
        <FoundLog key={round} app={app} asked={asked} />
      )}
    </section>
  );
}

/** Links have ISO times. Any other text stays as the user typed it. */
function readable(time = ''): string {
  return /^[\d-]{10}T/.test(time) && !Number.isNaN(Date.parse(time)) ? formatMoment(time) : time;
}
