import type { VNode } from 'preact';
import { troublesOf } from '../../src/api/events/troubles-of.ts';
import type { EventResource, EventRow } from '../../src/api/monitoring/event.ts';
import { Empty, Prose } from '../parts/basics.tsx';
import { counted } from '../lib/format.ts';

type Props = { readonly events: readonly EventRow[]; readonly namesApps: boolean };

const DAY = new Intl.DateTimeFormat(undefined, { dateStyle: 'full' });
const CLOCK = new Intl.DateTimeFormat(undefined, { hour: '2-digit', minute: '2-digit' });

export function EventList({ events, namesApps }: Props): VNode {
  if (events.length === 0) return <Empty text="No events" />;
  return (
    <div class="card events">
      {[
        ...Map.groupBy(events, ({ at, outage }) =>
          outage?.cause === 'ongoing' ? 'Ongoing' : DAY.format(new Date(at)),
        ),
      ].map(([day, ofDay]) => (
        <div key={day}>
          <h3>{day}</h3>
          <ul>
            {ofDay.map((row) => (
              <Row key={row.id} row={row} namesApps={namesApps} />
            ))}
          </ul>
        </div>
      ))}
    </div>
  );
}

function Row({ row, namesApps }: Pick<Props, 'namesApps'> & { readonly row: EventRow }): VNode {
  const { at, type, level, user, steps } = row;
  const text = ({ app, message }: EventResource): VNode => (
    <>
      {namesApps && app !== null && <b>{app.name} </b>}
      <Prose text={message} />
    </>
  );
  return (
    <li>
      <Clock at={at} />
      <span class={`badge ${level}`}>{type}</span>
      <div>
        <p>
          {text(row)}
          {user !== null && <span class="muted"> · {user}</span>}
        </p>
        {troublesOf(row).map((step) => (
          <p key={step.id} class={`trouble ${step.level}`}>
            {text(step)}
          </p>
        ))}
        {steps !== undefined && (
          <details class="options">
            <summary>{counted(steps.length, 'step')}</summary>
            {steps.map((step) => (
              <p key={step.id}>
                <Clock at={step.at} /> {text(step)}
              </p>
            ))}
          </details>
        )}
      </div>
    </li>
  );
}

function Clock({ at }: Pick<EventRow, 'at'>): VNode {
  return (
    <time dateTime={at} title={new Date(at).toString()}>
      {CLOCK.format(new Date(at))}
    </time>
  );
}
