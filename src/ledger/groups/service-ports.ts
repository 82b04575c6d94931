import type { ProcessType } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import { slugFor } from '../releases/type-images.ts';
import { listens } from '../apps/generation.ts';
import { ANY_PORT } from './group-types.ts';
import { currentSlug } from '../releases/current-release.ts';

const HTTP_PORT = 80;

export type ServicePort = {
  /** Identifies the port among routers. */
  readonly key: string;
  readonly port: number;
  /** Connections go to the dyno's $PORT instead of `port`. */
  readonly isAlias: boolean;
};

/** The TCP ports at which the group reaches a named process type. */
export function servicePorts(app: App, type: ProcessType): readonly ServicePort[] {
  const given = app.group?.services.find((service) => service.type === type)?.ports ?? [];
  const own = new Set([...given, ...imagePorts(app, type)]);
  return [...new Set([...own, ...(listens(app, type) ? [HTTP_PORT] : [])])]
    .sort((a, b) => a - b)
    .map((port) => ({ key: `${app.id}/${type}/${port}`, port, isAlias: !own.has(port) }));
}

/** Stands for all other ports. Empty unless the app is open. */
export function anyPortOf(app: App, type: ProcessType): readonly ServicePort[] {
  // All ports of such a dyno would include those of the host's other programs.
  const isOnHost = app.containers.get(type)?.privileges?.some(({ kind }) => kind === 'host_network') === true;
  if (app.group?.isOpen !== true || isOnHost) return [];
  return [{ key: `${app.id}/${type}/${ANY_PORT}`, port: ANY_PORT, isAlias: false }];
}

function imagePorts(app: App, type: ProcessType): readonly number[] {
  const slug = currentSlug(app);
  if (slug?.format !== 'image') return [];
  const main = app.containers.get(type)?.settings.port;
  return [...(slugFor(slug, type).exposed ?? []), ...(main === undefined ? [] : [main])];
}
