import type { VNode } from 'preact';
import { useResource } from '../lib/resource.ts';
import { Section } from '../parts/basics.tsx';
import { Loaded } from '../parts/notice.tsx';
import { EventList } from './event-list.tsx';
import { isWithin } from '../../src/api/events/event-span.ts';

const SHOWN_MAX = 5;
/** These always show, because they may have ended the trouble. */
const NEWEST = 3;
const TROUBLE_MS = 24 * 3_600_000;

/** Prefers the last day's trouble, so that the morning's backups do not hide the night's outage. */
export function RecentEvents(): VNode {
  const resource = useResource('/kith/events?fold=true&limit=50', { everyMs: 15_000 });
  return (
    <Section title="Recent events" tools={<a href="#/events">Show all</a>}>
      <Loaded from={resource}>
        {({ events }) => {
          const trouble = events.filter(
            (row) =>
              (row.level === 'warning' || row.level === 'error') &&
              isWithin(row, { sinceUs: (Date.now() - TROUBLE_MS) * 1_000 }),
          );
          const chosen = [...new Set([...events.slice(0, NEWEST), ...trouble, ...events])].slice(
            0,
            SHOWN_MAX,
          );
          return <EventList events={events.filter((each) => chosen.includes(each))} namesApps />;
        }}
      </Loaded>
    </Section>
  );
}
