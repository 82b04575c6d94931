import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { EVENT_TYPES } from '../../src/ledger/events/event-types.ts';
import type { TabProps } from '../app/props.ts';
import { useResource } from '../lib/resource.ts';
import { Section, Title } from '../parts/basics.tsx';
import { Loaded } from '../parts/notice.tsx';
import { EventList } from './event-list.tsx';

const PAGE = 50;

export function EventsPage(): VNode {
  return (
    <>
      <Title text="Events" />
      <Timeline />
    </>
  );
}

export function EventsTab({ app }: TabProps): VNode {
  return <Timeline app={app.id} />;
}

function Timeline({ app }: { readonly app?: string }): VNode {
  const [type, setType] = useState('');
  const [limit, setLimit] = useState(PAGE);
  const query = new URLSearchParams({
    fold: 'true',
    limit: String(limit),
    ...(app !== undefined && { app }),
    ...(type !== '' && { type }),
  });
  const fresh = useResource(`/kith/events?${query.toString()}`);
  // The list stays while more of it loads, so that the page keeps its scroll position.
  const shown = useRef(fresh);
  if (fresh.data !== null || fresh.error !== null) shown.current = fresh;
  const filter = (
    <select
      aria-label="Type of event"
      value={type}
      onChange={({ currentTarget }) => setType(currentTarget.value)}
    >
      <option value="">All events</option>
      {EVENT_TYPES.map((each) => (
        <option value={each}>Only {each}s</option>
      ))}
    </select>
  );
  return (
    <Section title="Timeline" tools={filter}>
      <Loaded from={shown.current}>
        {({ events, has_more }) => (
          <>
            <EventList events={events} namesApps={app === undefined} />
            {has_more && (
              <div>
                <button onClick={() => setLimit(limit * 2)}>Show more</button>
              </div>
            )}
          </>
        )}
      </Loaded>
    </Section>
  );
}
