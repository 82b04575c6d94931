import { PlatformError } from '../../../errors.ts';
import { collaboratorDraft } from '../../access/decide-collaborator.ts';
import { guestDrafts } from '../../access/end-links.ts';
import { unbackedLinks, type Link } from '../../access/links.ts';
import { actorOf, mayOperate } from '../../access/permissions.ts';
import { digest } from '../../codec.ts';
import { removeDomain } from '../../domains/decide-domain.ts';
import { setGroup } from '../../groups/decide-group.ts';
import type { AppGroup } from '../../groups/group-types.ts';
import { groupsOf, serviceAddress } from '../../groups/groups-of.ts';
import { compareHlc } from '../../hlc.ts';
import { numberFor } from '../../internal-ports/port-numbers.ts';
import { unpublishPort } from '../../published-ports/decide-published.ts';
import { servedClaims } from '../../published-ports/port-claims.ts';
import { overlaps, rangeText } from '../../published-ports/port-range.ts';
import { headsOf } from '../../register.ts';
import { listPorts } from '../../web-ports/web-port-types.ts';
import { ReservedNames } from '../../zones/reserved-names.ts';
import type { App } from '../app-types.ts';
import type { Restore, RestoreStep } from './restore-step.ts';

const LINKS: Readonly<Record<Link['tag'], string>> = {
  group: 'the service names',
  share: 'a volume',
  attachment: 'an add-on',
  routing: 'the routes',
  pipeline: 'the pipeline',
};

/** The oldest claim wins, so a returning app must give up what others have taken. It regains no right that has ended. */
export function lapsedClaims(restore: Restore): readonly RestoreStep[] {
  return [collaborators, links, group, internalPorts, publishedPorts, addresses, domains].flatMap((part) => [
    ...part(restore),
  ]);
}

/** Older agents did not take a removed user off destroyed apps. */
function* collaborators({ fold, state, app }: Restore): Generator<RestoreStep> {
  for (const user of app.collaborators.keys())
    if (fold.state.access.users.get(user)?.[0]?.value === null) yield* collaboratorDraft(state, user, null);
}

/** A loss of access ends only the links of live apps, so each link to an app that stayed must be justified again. */
function* links({ before, fold, app, by }: Restore): Generator<RestoreStep> {
  const stayed = ({ id }: App): boolean => before.apps.get(id)?.destroyed === false;
  const ended = unbackedLinks(fold.view).filter(
    ({ tag, guest, host }) =>
      tag !== 'group' && (guest === app ? stayed(host) : tag === 'routing' && host === app && stayed(guest)),
  );
  for (const [guest, own] of Map.groupBy(ended, (link) => link.guest.id))
    yield* guestDrafts(fold, guest, own, by);
  for (const { tag, guest, host } of ended)
    yield `"${guest.name}" no longer uses ${LINKS[tag]} of "${host.name}", because its owner lacks access to that app`;
}

function* group(restore: Restore): Generator<RestoreStep> {
  const { fold, state, app, command } = restore;
  if (app.group === null) return;
  const { joinedAt: _, ...former } = app.group;
  const { project: name, entry } = command;
  const owner = (fold.view.apps.get(entry.id) ?? app).owner.toLowerCase();
  const wanted = name === undefined ? former : { ...former, name, id: digest(`${name} ${owner}`) };
  const obstacle = groupObstacle(restore, wanted);
  if (obstacle === null) {
    if (wanted !== former)
      yield { parents: headsOf(state.group.writes), body: { kind: 'group.set', app: app.id, group: wanted } };
    return;
  }
  // A project's services cannot work without each other's names.
  if (command.apps.length > 1)
    throw new PlatformError('conflict', `Cannot restore "${app.name}" into "${wanted.name}": ${obstacle}`, {
      hint: `Choose another name: \`kith apps:restore ${entry.name} --as NEW\``,
    });
  yield* setGroup(fold, { type: 'group.set', app: app.id, group: null });
  yield `"${app.name}" has left the group "${former.name}": ${obstacle}`;
}

function groupObstacle({ before, app }: Restore, { id, name, services }: AppGroup): string | null {
  const groups = groupsOf(before);
  const found = groups.get(id);
  if (found === undefined)
    return groups.values().some((each) => each.name === name) ? 'another group has that name' : null;
  const taken = services
    .flatMap(({ names }) => names)
    .find((each) => found.holders.has(serviceAddress(each)));
  if (taken !== undefined) return `another app has the service name "${taken}"`;
  const mayJoin = (guest: App, host: App): boolean => mayOperate(actorOf(before, guest.owner), host);
  const isFirst = (app.group?.place ?? 0) < (found.first.group?.place ?? 0);
  const isWelcome = isFirst ? found.apps.every((each) => mayJoin(each, app)) : mayJoin(app, found.first);
  return isWelcome ? null : "the apps' owners lack access to each other's apps";
}

function* internalPorts({ fold, state, app }: Restore): Generator<RestoreStep> {
  const { ports } = fold.state;
  const seen = state.trash.ends
    .concat(ports.latest ?? [])
    .sort(compareHlc)
    .at(-1);
  for (const [type, { number: writes }] of state.ports) {
    if (writes[0]?.value == null) continue;
    const had = ports.had.get(app.id)?.get(type);
    const number = numberFor(ports, { app: app.id, type }, () => false);
    yield {
      parents: headsOf(writes),
      body: { kind: 'port.set', app: app.id, type, number, ...(seen && { seen }) },
    };
    if (number !== had)
      yield `Another app has taken the internal port ${had}, so ${type} now has ${number ?? 'none'}`;
  }
}

function* publishedPorts({ before, fold, app }: Restore): Generator<RestoreStep> {
  const taken = [
    ...servedClaims(before).map(({ port }) => port),
    ...listPorts(before.webPorts).map((first) => ({ protocol: 'tcp', first, count: 1 }) as const),
  ];
  for (const port of app.published.values()) {
    if (!taken.some((other) => overlaps(port, other))) continue;
    yield* unpublishPort(fold, {
      type: 'port.unpublish',
      app: app.id,
      protocol: port.protocol,
      first: port.first,
    });
    yield `The port ${rangeText(port)} is no longer published, because it is now taken`;
  }
}

/** The destruction freed the address, so only an admin knows whether another device has it now. */
function* addresses({ before, fold, app, wish, by }: Restore): Generator<RestoreStep> {
  if (actorOf(before, by.user).role === 'admin') return;
  for (const [address, writes] of fold.state.addresses) {
    if (writes[0]?.value?.app !== app.id) continue;
    yield { parents: headsOf(writes), body: { kind: 'address.set', address, follows: null, isSet: false } };
    yield `The floating address ${address} did not return. An admin can run \`kith addresses:add ${address} -a ${wish.name}\``;
  }
}

function* domains({ before, fold, app, by }: Restore): Generator<RestoreStep> {
  const reserved = new ReservedNames(before, null);
  for (const { hostname, addedBy } of app.domains.values()) {
    const reservation =
      addedBy?.isAdmin === true
        ? null
        : reserved.againstDomain(actorOf(before, addedBy?.user ?? by.user), hostname);
    const reason = before.domains.has(hostname) ? 'another app has taken it' : reservation?.reason;
    if (reason === undefined) continue;
    yield* removeDomain(fold, { type: 'domain.remove', app: app.id, hostname });
    yield `The domain ${hostname} did not return: ${reason}`;
  }
}
