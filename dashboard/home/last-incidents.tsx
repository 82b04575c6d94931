import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { countsAsIncident } from '../../src/api/events/counts-as-incident.ts';
import { counted } from '../lib/format.ts';
import { useResource } from '../lib/resource.ts';
import { lazy } from '../parts/lazy.tsx';

const EventList = lazy(async () => (await import('../events/event-list.tsx')).EventList);

/** In the morning all tiles may be green again, so this stands above them. */
export function LastIncidents(): VNode | null {
  const [isOpen, setOpen] = useState(false);
  const { data } = useResource('/kith/events?fold=true&since=24h&limit=500', { everyMs: 60_000 });
  const rows = data?.events.filter(countsAsIncident) ?? [];
  if (rows.length === 0) return null;
  return (
    <details
      class="last-incidents"
      open={isOpen}
      onToggle={({ currentTarget }) => setOpen(currentTarget.open)}
    >
      <summary>{counted(rows.length, 'incident')} in the last 24 hours</summary>
      <h2 class="unseen">Incidents</h2>
      {isOpen && <EventList events={rows} namesApps />}
    </details>
  );
}
