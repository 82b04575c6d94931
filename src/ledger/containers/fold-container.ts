import type { ProcessType } from '../../ids.ts';
import { assertNever } from '../../step.ts';
import { digest } from '../codec.ts';
import type { FoldOp } from '../fold-op.ts';
import { writtenBy, type Register } from '../register.ts';
import type { Container, ContainerBody, ContainerFile, ContainerSettings } from './container-types.ts';
import type { Privilege } from './privileges.ts';
import { unmarked } from './unmarked.ts';

export type ContainerState = {
  readonly settings: Register<ContainerSettings>;
  readonly root: Register<boolean>;
  readonly privileges?: Register<readonly Privilege[]>;
  readonly files: ReadonlyMap<string, Register<ContainerFile | null>>;
};

const NEW: ContainerState = { settings: [], root: [], files: new Map() };

export function applyContainer(state: ContainerState = NEW, op: FoldOp, body: ContainerBody): ContainerState {
  switch (body.kind) {
    case 'container.set':
      return { ...state, settings: writtenBy(op, state.settings, body.settings) };
    case 'container.root':
      return { ...state, root: writtenBy(op, state.root, body.on) };
    case 'container.privileges': {
      const granted: readonly Privilege[] =
        body.hasHostPorts === true ? [...body.privileges, { kind: 'host_ports' }] : body.privileges;
      return { ...state, privileges: writtenBy(op, state.privileges, granted) };
    }
    case 'container.file': {
      const file = writtenBy(op, state.files.get(body.path), body.file);
      return { ...state, files: new Map(state.files).set(body.path, file) };
    }
    default:
      return assertNever(body);
  }
}

/** Leaves out process types that are back at their defaults. */
export function toContainers(
  states: ReadonlyMap<ProcessType, ContainerState>,
): ReadonlyMap<ProcessType, Container> {
  const shown = new Map<ProcessType, Container>();
  for (const [type, state] of states) {
    const container = toContainer(state);
    const { settings, mayBeRoot, privileges, files } = container;
    if (mayBeRoot || privileges !== undefined || files.size > 0 || Object.keys(settings).length > 0)
      shown.set(type, container);
  }
  return shown;
}

function toContainer({ settings, root, privileges = [], files }: ContainerState): Container {
  const granted = privileges[0]?.value ?? [];
  const writes = [settings, root, privileges, ...files.values()].flatMap(([write]) => write?.id ?? []);
  const present = [...files.keys()].sort().flatMap((path) => {
    const file = files.get(path)?.[0]?.value ?? null;
    return file === null ? [] : [[path, file] as const];
  });
  return {
    settings: unmarked(settings[0]?.value ?? {}),
    mayBeRoot: root[0]?.value ?? false,
    ...(granted.length > 0 && { privileges: granted }),
    files: new Map(present),
    version: digest(writes.sort().join(' ')).slice(0, 8),
  };
}
