import { isWithin } from '../../lib/limits/mount-paths.ts';
import { PlatformError } from '../../errors.ts';
import type { App } from '../apps/app-types.ts';
import { mustApp } from '../apps/decide-app.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { mountPaths } from '../volumes/shares.ts';
import {
  FILES_BYTES_MAX,
  FILES_MAX,
  type ContainerCommand,
  type ContainerSettings,
} from './container-types.ts';
import { unmarked } from './unmarked.ts';
import { mustKeepIsolation } from '../apps/isolation.ts';

export function updateContainer(fold: Fold, command: ContainerCommand): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const about = { app: app.id, type: command.process };
  const registers = state.containers.get(about.type);
  const before = app.containers.get(about.type);
  mustHaveRoomForFiles(app, command);
  const drafts: OpDraft[] = [];
  const chosen = command.settings.needsTunnel === undefined ? {} : { isTunnelGuessed: null };
  const settings = withoutNulls({ ...before?.settings, ...chosen, ...command.settings });
  if (textOf(settings) !== textOf(unmarked(registers?.settings[0]?.value ?? {})))
    drafts.push({
      parents: headsOf(registers?.settings),
      body: { kind: 'container.set', ...about, settings },
    });
  const on = command.mayBeRoot;
  if (on !== undefined && on !== (before?.mayBeRoot ?? false))
    drafts.push({ parents: headsOf(registers?.root), body: { kind: 'container.root', ...about, on } });
  const { privileges } = command;
  const held = new Set(before?.privileges?.map((each) => JSON.stringify(each)));
  mustKeepIsolation(fold.view, app, privileges?.filter((each) => !held.has(JSON.stringify(each))) ?? []);
  if (privileges !== undefined && JSON.stringify(privileges) !== JSON.stringify(before?.privileges ?? []))
    drafts.push({
      parents: headsOf(registers?.privileges),
      body: {
        kind: 'container.privileges',
        ...about,
        privileges: privileges.filter(({ kind }) => kind !== 'host_ports'),
        ...(privileges.some(({ kind }) => kind === 'host_ports') && { hasHostPorts: true }),
      },
    });
  for (const [path, file] of Object.entries(command.files)) {
    if (file === null && before?.files.has(path) !== true) continue;
    drafts.push({
      parents: headsOf(registers?.files.get(path)),
      body: { kind: 'container.file', ...about, path, file },
    });
  }
  return drafts;
}

function textOf(settings: ContainerSettings): string {
  return JSON.stringify(settings, Object.keys(settings).sort());
}

function withoutNulls(settings: ContainerCommand['settings']): ContainerSettings {
  return Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== null));
}

function mustHaveRoomForFiles(app: App, { process, files }: ContainerCommand): void {
  const added = Object.keys(files).filter((path) => files[path] !== null);
  if (added.length === 0) return;
  const merged = new Map([...(app.containers.get(process)?.files ?? []), ...Object.entries(files)]);
  const paths = [...merged.keys()].filter((path) => merged.get(path) !== null);
  const bytes = merged.values().reduce((sum, file) => sum + (file?.bytes ?? 0), 0);
  if (paths.length > FILES_MAX || bytes > FILES_BYTES_MAX) {
    throw new PlatformError(
      'invalid_params',
      `Cannot give ${process} ${paths.length} files with ${bytes} bytes: the limit is ${FILES_MAX} files and ${FILES_BYTES_MAX / 1024} KiB`,
      { hint: 'Put larger files on a volume or into the image' },
    );
  }
  const mounts = mountPaths(app, process);
  for (const path of added) {
    const clash =
      mounts.find((mount) => isWithin(path, mount)) ??
      paths.find((other) => other !== path && (isWithin(path, other) || isWithin(other, path)));
    if (clash === undefined) continue;
    throw new PlatformError('invalid_params', `Cannot mount a file at "${path}": "${clash}" is in the way`, {
      hint: 'See `kith ps:settings -a APP` and `kith volumes -a APP`',
    });
  }
}
