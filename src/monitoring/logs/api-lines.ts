import type { AppId, OpId } from '../../ids.ts';
import type { Command } from '../../ledger/command.ts';
import type { UserEmail } from '../../ledger/values.ts';
import type { Release } from '../../ledger/releases/release-types.ts';
import type { View } from '../../ledger/view.ts';
import { releasesOfOps } from '../../ledger/releases/release-history.ts';
import { startLine } from '../../lib/text/shown-command.ts';
import { outcomeLines } from './outcome-lines.ts';

/**
 * The `app[api]` log lines for a completed command. They use Heroku's wording, because clients colour and parse them.
 * @param view a view that includes the command's result
 * @param ops the result of `LocalPeer.command`
 * @returns no lines for commands that Heroku does not log
 */
export function apiLogLines(
  command: Command,
  view: View,
  ops: readonly OpId[],
  user: UserEmail,
): readonly string[] {
  switch (command.type) {
    case 'app.create':
    case 'config.patch':
    case 'release.deploy':
    case 'release.promote':
    case 'release.rollback':
    case 'setup.create':
    case 'release.merge':
    case 'addon.create':
    case 'addon.destroy':
    case 'attachment.add':
    case 'attachment.remove':
    case 'attachment.sync':
    case 'addon.settle':
      return releasesMadeBy(view, command.app, ops).flatMap((release) => releaseTexts(release, user));
    case 'app.ordered': {
      const { stage, reason = null } = command.record.attempt ?? {};
      return [
        ...(stage === 'reverting' && reason !== null && ops.length > 0
          ? [`Undoing the office's release: ${reason}`]
          : []),
        ...releasesMadeBy(view, command.app, ops).flatMap((release) => releaseTexts(release, user)),
      ];
    }
    case 'release.settle': {
      const label = view.apps.get(command.app)?.releases.get(command.release)?.label ?? '';
      return [
        `Release ${label} command ${command.status}${command.reason === null ? '' : `: ${command.reason}`}`,
      ];
    }
    case 'release.outcome': {
      const app = view.apps.get(command.app);
      const release = app?.releases.get(command.release);
      return app === undefined || release === undefined
        ? []
        : [
            ...outcomeLines(app, release, command.launch),
            ...releasesOfOps(app, ops).flatMap((made) => releaseTexts(made, user)),
          ];
    }
    case 'canary.set': {
      const release =
        command.release === null ? undefined : view.apps.get(command.app)?.releases.get(command.release);
      return [`Set canary ${release?.label ?? 'next'}=${command.percent}% by user ${user}`];
    }
    case 'canary.promote':
    case 'canary.abort':
      return [
        `${command.type === 'canary.abort' ? 'Abort' : 'Promote'} canary by user ${user}`,
        ...releasesMadeBy(view, command.app, ops).flatMap((release) => releaseTexts(release, user)),
      ];
    case 'formation.scale':
      return scaleTexts(view, command, user);
    case 'formation.autosleep': {
      const { after } = command;
      return [`Set autosleep to ${typeof after === 'number' ? `${after} seconds` : after} by user ${user}`];
    }
    case 'build.record':
      return [
        command.status === 'succeeded'
          ? 'Build succeeded'
          : `Build failed -- check your build output: kith builds:output ${command.build} -a ${view.apps.get(command.app)?.name ?? command.app}`,
      ];
    case 'app.update': {
      const { maintenance, stack } = command;
      return [
        ...(maintenance === undefined
          ? []
          : [`Maintenance mode ${maintenance ? 'enabled' : 'disabled'} by user ${user}`]),
        ...(stack === undefined ? [] : [`Set stack to ${stack} by user ${user}`]),
      ];
    }
    case 'volume.create':
      return [`Create volume ${command.name} by user ${user}`];
    case 'volume.rename':
      return [`Rename the image's volume to ${command.name} by user ${user}`];
    case 'volume.mount': {
      const name = view.apps.get(command.app)?.volumes.get(command.volume)?.name ?? '';
      const { mount } = command;
      return [
        mount === null
          ? `Unmount volume ${name} by user ${user}`
          : `Mount volume ${name} at ${mount.process}:${mount.path} by user ${user}`,
      ];
    }
    case 'volume.share': {
      const { from, process, path } = command;
      if (from === null) return [`Unmount shared volume at ${process}:${path} by user ${user}`];
      const owner = view.apps.get(from.owner);
      const name = owner?.volumes.get(from.volume)?.name ?? '';
      return [`Mount volume ${name} of ${owner?.name ?? ''} at ${process}:${path} by user ${user}`];
    }
    case 'domain.add':
      return [`Add domain ${command.hostname} by user ${user}`];
    case 'domain.remove':
      return [`Remove domain ${command.hostname} by user ${user}`];
    default:
      return [];
  }
}

/** Separate from `apiLogLines`, because no command marks the start of a build. */
export function buildStartedText(user: UserEmail): string {
  return `Build started by user ${user}`;
}

/** Logged when a user starts a one-off dyno. */
export function oneOffText(command: string, user: UserEmail): string {
  return `${startLine(command)} by user ${user}`;
}

/** The releases that these ops wrote, oldest first. */
function releasesMadeBy(view: View, app: AppId, ops: readonly OpId[]): readonly Release[] {
  const found = view.apps.get(app);
  return found === undefined ? [] : releasesOfOps(found, ops);
}

/** The release's description and version, plus a line if its release command is pending. */
function releaseTexts(release: Release, user: UserEmail): readonly string[] {
  const made = [`${release.description} by user ${user}`, `Release ${release.label} created by user ${user}`];
  if (release.status !== 'pending') return made;
  return [...made, `Running release ${release.label} commands by user ${user}`];
}

function scaleTexts(
  view: View,
  command: Extract<Command, { type: 'formation.scale' }>,
  user: UserEmail,
): readonly string[] {
  const asked = new Set(command.updates.map((update) => update.type));
  const entries = [...(view.apps.get(command.app)?.formation.values() ?? [])]
    .filter((entry) => asked.has(entry.type))
    .sort((a, b) => (a.type < b.type ? -1 : 1))
    .map((entry) => `${entry.type}@${entry.quantity}:${entry.size}`);
  return entries.length === 0 ? [] : [`Scaled to ${entries.join(' ')} by user ${user}`];
}
