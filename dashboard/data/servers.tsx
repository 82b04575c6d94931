import { ENGINES, replicates } from '../../src/lib/databases/engines.ts';
import type { VNode } from 'preact';
import { describeServer } from '../../src/api/servers/describe-server.ts';
import { serverKey } from '../../src/api/servers/engines.ts';
import type { ServerStatus } from '../../src/api/servers/status-types.ts';
import { api } from '../lib/api.ts';
import { mayAdminister } from '../lib/rights.ts';
import { DialogButton } from '../parts/dialog.tsx';
import { Card } from './card.tsx';
import { AddFollower, Promote } from './promote.tsx';
import { Recover } from './recover.tsx';
import { appLink } from '../lib/route.ts';

const PROMOTION = 'when an admin promotes the follower';

/** A database server that an app uses or runs. */
export function ServerCard({ status }: { readonly status: ServerStatus }): VNode {
  const { app, primary, follower, accepts_writes: isUp } = status;
  const [provider, { title }] = [serverKey(status), ENGINES[status.engine]];
  const remove = (): Promise<unknown> => api.put(`/kith/providers/${provider}/follower`, { enabled: false });
  return (
    <Card
      name={`${title} server${status.extra ? ` ${app.name}` : ''}`}
      state={isUp ? 'up' : 'down'}
      facts={describeServer(status, PROMOTION)}
    >
      {mayAdminister() && (
        <>
          {follower !== null && <Promote provider={provider} />}
          {isUp && follower === null && replicates(status.engine) && status.only_host !== true && (
            <AddFollower provider={provider} holder={primary.peer.id} />
          )}
          {isUp && follower !== null && (
            <DialogButton
              label="Remove the follower"
              title={`Remove the follower of ${provider}`}
              action={{ name: 'Remove', run: remove, confirm: app.name }}
            >
              <p>
                This gives up the copy on {follower.peer.name}. The databases then depend on{' '}
                {primary.peer.name} alone. The server may restart once.
              </p>
            </DialogButton>
          )}
          <a class="button" href={appLink(app.name)}>
            Manage
          </a>
          <Recover
            app={app.name}
            volume="data"
            isHidden={primary.state !== 'unreachable' || follower !== null}
          />
        </>
      )}
    </Card>
  );
}
