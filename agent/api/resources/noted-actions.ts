/* These requests change data, but write no op in their user's name. A note puts them on the timeline. */
import { findApp } from '../../../src/api/app.ts';
import { ownerOfCopy } from '../../../src/api/data/copy.ts';
import type { AppId } from '../../../src/ids.ts';
import { WORD_LENGTH_MAX } from '../../../src/ledger/events/words.ts';
import type { ApiRequest } from '../api.ts';
import type { Route } from '../router.ts';
import { findCopy } from './read-access.ts';
import type { OtherCopyResource } from '../../../src/api/data/other-copy-types.ts';

/** `:name` stands for that part of the path. Work that may outlast its request is only "requested". */
export const NOTED_ACTIONS: Readonly<Record<string, string>> = {
  'POST /kith/apps/:app/volumes/:volume/move': 'Requested a move of volume :volume',
  'POST /kith/apps/:app/volumes/:volume/recover': 'Requested the recovery of volume :volume',
  'POST /kith/apps/:app/volumes/:volume/restore': 'Restored volume :volume from a backup',
  'PUT /kith/apps/:app/volumes/:volume/restore': 'Replaced the files of volume :volume with an upload',
  'PUT /kith/apps/:app/volumes/:volume/files': 'Uploaded files to volume :volume',
  'DELETE /kith/backups/:backup': 'Deleted backup :backup',
  'DELETE /kith/kept-copies/:copy': 'Deleted the kept data :copy',
  'POST /kith/peers/:peer/recover': 'Requested the takeover of the data of :peer',
  'POST /kith/providers/:provider/actions/switch': 'Requested a switch of :provider to its follower',
};

export function withNote(route: Route): Route {
  const { endpoint, handle } = route;
  const template = NOTED_ACTIONS[`${endpoint.method} ${endpoint.path}`];
  if (template === undefined) return route;
  return {
    endpoint,
    async handle(request) {
      const { app: name, backup } = request.params;
      const copy = backup === undefined ? undefined : findCopy(request, backup);
      const app =
        name === undefined ? copy && ownerOfCopy(request.view(), copy) : findApp(request.view(), name);
      const nameOf = (given: string): string =>
        app?.volumes.values().find(({ id }) => id === given)?.name ??
        request
          .view()
          .members.values()
          .find(({ peer }) => peer === given)?.name ??
        given;
      const reply = await handle(request);
      const other = (reply?.body ?? {}) as Partial<OtherCopyResource>;
      await noteAction(
        request,
        (app ?? findApp(request.view(), other.apps?.[0]?.id ?? ''))?.id ?? null,
        template.replaceAll(/:\w+/g, (part) => nameOf(request.param(part.slice(1)))),
      );
      return reply;
    },
  };
}

/** The app's viewers can read `text`. The action is done, so a note that fails does not fail the request. */
export async function noteAction(request: ApiRequest, about: AppId | null, text: string): Promise<void> {
  try {
    const tookMs = Math.ceil(performance.now() - request.arrivedAt);
    await request.command({ type: 'event.note', about, text: text.slice(0, WORD_LENGTH_MAX), tookMs });
  } catch (err) {
    request.api.log.warn({ err, text }, 'cannot add an event to the timeline');
  }
}
