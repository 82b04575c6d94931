/* An app's home is the folder in which its processes start. If new code has another, its relative paths miss their mounts. */
import { quote } from 'shlex';
import { PlatformError } from '../../../errors.ts';
import type { ProcessType } from '../../../ids.ts';
import { quantityOf } from '../../../ledger/apps/placement-rules.ts';
import type { App } from '../../../ledger/apps/app-types.ts';
import { privilegesOf } from '../../../ledger/containers/privileges.ts';
import type { View } from '../../../ledger/view.ts';
import { sharedVolume } from '../../../ledger/volumes/shares.ts';
import { MARKER_VAR } from '../../../lib/settings/compose-marker.ts';
import { visibleText } from '../../../lib/text/visible-text.ts';
import { nameOf } from './paths.ts';

/** The homes of a process type, as absolute paths without a final slash. So the root is empty. */
export type Move = {
  readonly from: string;
  readonly to: string;
  /** The values in the new code's environment. A path that one names in full is found from any home. */
  readonly values: readonly string[];
};

type Stranded = {
  readonly what: string;
  readonly type: ProcessType;
  readonly path: string;
  readonly cure: string;
};

/** A Compose file names its mounts itself. */
export function hasMountsToKeep({ config, volumes, shares, containers }: App): boolean {
  return (
    config.get(MARKER_VAR)?.value == null &&
    (shares.size > 0 ||
      volumes.values().some(({ mount }) => mount !== null) ||
      containers.values().some((each) => privilegesOf(each, 'folder').length > 0))
  );
}

/** @throws PlatformError `conflict`, whose hint has the steps that let the mounts follow */
export function mustStrandNothing(view: View, app: App, moveOf: (type: ProcessType) => Move): void {
  const stranded = [...strandedMounts(view, app, moveOf)];
  const [first] = stranded;
  if (first === undefined) return;
  const { from, to } = moveOf(first.type);
  const running = [...new Set(stranded.map(({ type }) => type))].filter((type) => quantityOf(app, type) > 0);
  const scale = (count: (type: ProcessType) => number): readonly string[] =>
    running.length === 0
      ? []
      : [`run \`kith ps:scale ${running.map((type) => `${type}=${count(type)}`).join(' ')} -a ${app.name}\``];
  // The running code would miss a mount that has moved.
  const steps = [
    ...scale(() => 0),
    ...stranded.map(({ cure }) => cure),
    'try again',
    ...scale((type) => quantityOf(app, type)),
  ];
  throw new PlatformError(
    'conflict',
    visibleText(
      `This code starts in ${to || '/'} instead of ${from}, so "${app.name}" would miss ${stranded.map(({ what, path }) => `${what} at ${path}`).join(' and ')}`,
    ),
    {
      hint: visibleText(
        `To keep the files, ${steps.join(', then ')}. If the app uses the absolute path, the mount can stay: put that path in a config var of the new release`,
      ),
    },
  );
}

function* strandedMounts(view: View, app: App, moveOf: (type: ProcessType) => Move): Generator<Stranded> {
  const kith = (command: string, on = app): string => `run \`kith ${command} -a ${on.name}\``;
  const place = (type: string, path: string): string => quote(`${type}:${path}`);
  for (const { name, mount, links = [] } of app.volumes.values()) {
    if (mount === null) continue;
    const [what, move] = [`the volume "${name}"`, moveOf(mount.type)];
    const remount = (path: string): string => kith(`volumes:mount ${name} ${place(mount.type, path)}`);
    // Links cannot move, so the app must open such files in the volume.
    const link = links.find((each) => movedPath(move, each) !== null);
    const path = link === undefined ? movedPath(move, mount.path) : `${move.to}/${name}`;
    if (path === null || path === mount.path) continue;
    const cure = link === undefined ? '' : `make the app use ${path}/${nameOf(link)}, then `;
    yield { what, type: mount.type, path: link ?? mount.path, cure: cure + remount(path) };
  }
  for (const share of app.shares.values()) {
    const { type, path, isReadOnly } = share;
    const [moved, { owner, volume }] = [movedPath(moveOf(type), path), sharedVolume(view, share)];
    if (moved === null || owner === null || volume === null) continue;
    const flags = `${owner.id === app.id ? '' : ` --with ${app.name}`}${isReadOnly ? ' --read-only' : ''}`;
    const again = kith(`volumes:share ${volume.name} ${place(type, moved)}${flags}`, owner);
    const cure = `${again}, then ${kith(`volumes:unshare ${place(type, path)}`)}`;
    yield { what: `the volume "${volume.name}"`, type, path, cure };
  }
  for (const [type, container] of app.containers)
    for (const { name, path } of privilegesOf(container, 'folder')) {
      const [what, moved] = [`the host folder "${name}"`, movedPath(moveOf(type), path)];
      if (moved !== null) yield { what, type, path, cure: `mount ${what} at ${moved} instead` };
    }
}

/** Null if the path need not move. Nothing moves away from the root, because every path is below it. */
function movedPath({ from, to, values }: Move, path: string): string | null {
  if (from === to || from === '' || !path.startsWith(`${from}/`)) return null;
  if (values.some((value) => namesInFull(value, path))) return null;
  const hasMoved = to.startsWith(`${from}/`) && `${path}/`.startsWith(`${to}/`);
  return hasMoved ? null : to + path.slice(from.length);
}

/** True for `/app/data/db` and `sqlite:////app/data`, but not for `./app/data` or `/app/database`. */
function namesInFull(value: string, path: string): boolean {
  const around = value.split(path);
  return around.slice(1).some((after, at) => !/[\w.~})-]$/.test(around[at] ?? '') && !/^[\w.-]/.test(after));
}
