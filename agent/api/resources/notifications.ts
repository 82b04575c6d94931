import { channelName, channelResource } from '../../../src/api/monitoring/channel.ts';
import type { ChannelResource, ChannelTestResource } from '../../../src/api/monitoring/channel.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { notificationEndpoints } from '../../../src/api/endpoints/notifications.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { Channel } from '../../../src/ledger/notifications/notify-types.ts';
import { CHANNEL_URL_KEY, parseChannelUrl } from '../../../src/lib/names/channel-url.ts';
import { created, ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { pastSubjects } from '../../../src/monitoring/problems/alarms.ts';
import { mustLeadOutside } from '../must-lead-outside.ts';
import { allChannels } from '../../../src/ledger/notifications/all-channels.ts';
import type { Beat } from '../../../src/interfaces/notifications.ts';

export const notificationRoutes = [
  route(notificationEndpoints.list, list),
  route(notificationEndpoints.create, create),
  route(notificationEndpoints.destroy, destroy),
  route(notificationEndpoints.test, test),
];

async function list(request: ApiRequest): Promise<Reply<readonly ChannelResource[]>> {
  const beats = request.view().heartbeats === undefined ? {} : await request.api.heartbeats.latest();
  return ok(channelsOf(request).map((each) => shown(request, each, beats[each.id])));
}

async function create(
  request: ApiRequest,
  { url, allow_network: network }: BodyOf<typeof notificationEndpoints.create>,
): Promise<Reply<ChannelResource>> {
  const target = parseChannelUrl(url);
  const isHeartbeat = target.kind === 'heartbeat';
  await (network == null ? mustLeadOutside(request, target) : mustDeliver(request, url, network));
  const channel =
    channelsOf(request).find((each) => urlOf(request, each) === url)?.id ?? request.freshId('channel');
  const sealed = request.api.localPeer.seal('cluster', CHANNEL_URL_KEY, url);
  await request.command({
    type: 'notify.add',
    channel,
    url: sealed,
    isHeartbeat,
    ...(network != null && { network }),
    past: pastSubjects(request.view()),
  });
  return created(mustFind(request, channel));
}

/** A mistyped URL must not open a network to all users. */
async function mustDeliver({ api }: ApiRequest, url: string, network: string): Promise<void> {
  const failure = await api.notifications.testUrl(url, network);
  if (failure === null) return;
  throw new PlatformError('invalid_params', `Cannot send a test message: ${failure}`, {
    hint: 'Nothing was changed. Check the URL and the private address, and that the server is running',
  });
}

async function destroy(request: ApiRequest): Promise<Reply<ChannelResource>> {
  const channel = mustFind(request, request.param('channel'));
  await request.command({ type: 'notify.remove', channel: channel.id });
  return ok(channel);
}

async function test(request: ApiRequest): Promise<Reply<ChannelTestResource>> {
  const channel = mustFind(request, request.param('channel'));
  return ok({
    ...channel,
    error: await request.api.notifications.test(channel.id),
  } satisfies ChannelTestResource);
}

function mustFind(request: ApiRequest, idOrName: string): ChannelResource {
  const found = channelsOf(request).find((each) => each.id === idOrName || channelName(each) === idOrName);
  if (found !== undefined) return shown(request, found);
  throw new PlatformError('not_found', "Couldn't find that notification channel.", {
    resource: 'notification_channel',
    hint: 'Use a name from `kith notify`',
  });
}

function channelsOf(request: ApiRequest): readonly Channel[] {
  return [...allChannels(request.view()).values()].sort((a, b) => a.id.localeCompare(b.id));
}

function shown(request: ApiRequest, channel: Channel, beat?: Beat): ChannelResource {
  return channelResource(channel, parseChannelUrl(urlOf(request, channel)), beat);
}

function urlOf({ api }: ApiRequest, { url }: Channel): string {
  return api.localPeer.open('cluster', CHANNEL_URL_KEY, url);
}
