import type { VNode } from 'preact';
import type { EventResource } from '../../src/api/monitoring/event.ts';
import { logLink, plotsLink } from '../lib/route.ts';

export function EvidenceLinks({ event: { at, clue = {} } }: { readonly event: EventResource }): VNode {
  // The clue begins before the event, where the plots show nothing yet.
  const links = { Log: logLink(clue), Plots: plotsLink({ ...clue, since: at }) };
  return (
    <>
      {Object.entries(links).map(
        ([name, link]) =>
          link && (
            <>
              {' · '}
              <a href={link}>{name}</a>
            </>
          ),
      )}
    </>
  );
}
