import { notFound, PlatformError } from '../../errors.ts';
import { heightsOf, type AuthorLogs } from '../author-logs.ts';
import type { CommandContext, CommandOf } from '../command.ts';
import { draftRef } from '../draft-ref.ts';
import type { Fold } from '../fold-state.ts';
import { FORMAT } from '../format.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { safeKeyDrafts } from '../thefts/decide-theft.ts';
import { volumesAt } from '../volumes/volumes-at.ts';
import { mirrorHostName } from '../volumes/lost-volume.ts';
import { hostLeavesDrafts } from '../issued/decide-issued.ts';
import { SETTINGS_AND_RULES } from '../settings/setting-types.ts';

/** The founding op also makes its author a member. */
export function foundCluster({ view }: Fold, command: CommandOf<'cluster.found'>): readonly OpDraft[] {
  if (view.cluster !== null) {
    throw new PlatformError(
      'conflict',
      `Cannot create a cluster: this peer already belongs to "${view.cluster}"`,
    );
  }
  const { name, caCert, caKey, key, settingsOff = [], policy, format = FORMAT } = command;
  return [
    {
      parents: [],
      body: { kind: 'cluster.found', name, caCert, caKey, format, safeguards: SETTINGS_AND_RULES },
    },
    { parents: [], body: { kind: 'key.rotate', key } },
    ...settingsOff.map((setting): OpDraft => ({
      parents: [],
      body: { kind: 'safeguard.set', name: setting, isOn: false },
    })),
    ...(policy === undefined ? [] : [{ parents: [], body: { kind: 'protection.set', policy } } as const]),
  ];
}

export function raiseFormat({ view }: Fold, { format }: CommandOf<'cluster.format'>): readonly OpDraft[] {
  return format > view.format ? [{ parents: [], body: { kind: 'cluster.format', format } }] : [];
}

export function createInvite({ view }: Fold, command: CommandOf<'invite.create'>): readonly OpDraft[] {
  const { invite, secretHash, expiresAt, by } = command;
  if (view.invites.has(invite)) {
    throw new PlatformError('conflict', `Cannot create invite "${invite}": its id is in use`);
  }
  return [
    {
      parents: [],
      body: {
        kind: 'invite.create',
        invite,
        secretHash,
        expiresAt,
        ...(by && { by }),
      },
    },
  ];
}

/** Admitting a member again changes nothing; admitting a removed peer again makes all its ops count. */
export function admitMember({ view }: Fold, command: CommandOf<'member.admit'>): readonly OpDraft[] {
  const { peer, invite, name } = command;
  const known = view.members.get(peer);
  if (known?.state === 'member') return [];
  if (view.thefts?.hosts.has(peer) === true) {
    throw new PlatformError('bad_invite', 'Cannot join: this host was removed as stolen', {
      hint: 'Install its system again, so that it joins with a new identity',
    });
  }
  if (invite !== null) mustOpenInvite(view, invite);
  // Apps in the trash count too, because their ports return with them.
  const isAfterPorts = view.apps
    .values()
    .some(({ published }) => published.values().some(({ hosts }) => hosts === undefined));
  const body = { kind: 'member.admit', peer, invite, name, ...(isAfterPorts && { isAfterPorts }) } as const;
  return [{ parents: known?.heads ?? [], body }];
}

/** The removed peer's ops still count up to the last one that this peer holds. */
export function removeMember(
  fold: Fold,
  { peer, force = false, keep = [] }: CommandOf<'member.remove'>,
  _: CommandContext,
  logs: AuthorLogs,
): readonly OpDraft[] {
  const { view } = fold;
  const known = view.members.get(peer);
  if (known?.state !== 'member') {
    throw notFound('peer', "Couldn't find that peer.", 'Run `kith peers` to list the members');
  }
  const others = [...view.members.values()].filter(
    (member) => member.state === 'member' && member.peer !== peer,
  );
  if (others.length === 0) {
    throw new PlatformError('invalid_params', `Cannot remove "${known.name}": it is the only member`);
  }
  const volumes = volumesAt(view, peer);
  if (volumes.length > 0 && !force) {
    const [first] = volumes;
    if (first !== undefined && volumes.every(({ volume }) => volume.roles?.follower != null)) {
      throw new PlatformError(
        'conflict',
        `Cannot remove "${known.name}": it has the primary of "${first.app.name}"`,
        {
          hint: `Let the follower take over with \`kith peers:drain ${known.name}\`. If the host is dead, run \`kith peers:replace ${known.name}\``,
        },
      );
    }
    const names = volumes.map(({ app, volume }) => `"${volume.name}" of "${app.name}"`);
    const what = names.length === 1 ? `volume ${names[0]} is` : `volumes ${names.join(', ')} are`;
    const replace = `\`kith peers:replace ${known.name}\``;
    if (volumes.every(({ volume }) => (volume.roles?.follower ?? mirrorHostName(view, volume)) !== null)) {
      throw new PlatformError('conflict', `Cannot remove "${known.name}": ${what} on that host`, {
        hint: `Let the live copies take over with \`kith peers:drain ${known.name}\`. If the host is dead, run ${replace}`,
      });
    }
    throw new PlatformError(
      'conflict',
      `Cannot remove "${known.name}": ${what} on that host and would be lost`,
      {
        hint: `Move each volume first, as in \`kith volumes:move ${first?.volume.name} ${others[0]?.name} -a ${first?.app.name}\`. If the host is permanently down, use --force, or recover them from their copies with ${replace}`,
      },
    );
  }
  return [
    { parents: known.heads, body: { kind: 'member.remove', peer, cut: heightsOf(logs, peer) } },
    ...hostLeavesDrafts(fold, peer, keep),
  ];
}

export function rotateKey(fold: Fold, { key }: CommandOf<'key.rotate'>): readonly OpDraft[] {
  if (fold.view.dataKey === key) return [];
  const before = safeKeyDrafts(fold, key);
  const parents = [...headsOf(fold.state.access.dataKey), ...before.map((_, at) => draftRef(at))];
  return [...before, { parents, body: { kind: 'key.rotate', key } }];
}

/** A removed host still has the invite that it joined with. */
function mustOpenInvite(view: Fold['view'], id: string): void {
  const invite = view.invites.get(id);
  const isEnded = invite !== undefined && view.issued.endings.has(invite.op);
  if (invite !== undefined && !isEnded && invite.usedBy === null) return;
  const found = invite === undefined ? 'is unknown' : isEnded ? 'was revoked' : 'has been used';
  throw new PlatformError('bad_invite', `Cannot join: this invite ${found}`, {
    hint: 'Create a new invite on a member: kith invite',
  });
}
