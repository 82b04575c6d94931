/* How an agent asks another host's router what runs there, or to stop it. See `src/peer/leases/stop-orders.ts`. */
import type { AppId, PeerId, VolumeId } from '../../ids.ts';
import { valueOf } from './http1/http-syntax.ts';
import type { RequestHead } from './http1/request-head.ts';
import type { ResponseHead } from './http1/response-head.ts';
import type { Place } from '../../place.ts';

/** Like all `kith-` headers, these are stripped from clients' requests. */
const ORDER_HEADER = 'kith-stop';
const APPS_HEADER = 'kith-apps';
const FOLDERS_HEADER = 'kith-folders';
const HOST = 'kith';
/** So many ids fit in one header line. */
export const IDS_MAX = 120;
/** How often the router of an absent host is asked what it runs. */
export const MEET_MS = 3_000;

/** `all` tells the host that it was removed. With no volume, the request only asks. */
export type StopScope = readonly VolumeId[] | 'all';
export type StopOrder = { readonly id: string; readonly by: PeerId; readonly volumes: StopScope };
/** Only a database's two copies have an `epoch`. It is that of the roles on a primary, and 0 on a follower. */
export type Folder = { readonly volume: VolumeId; readonly copy: string; readonly epoch?: number };
/** A local dyno that runs or is about to. A one-off dyno has no `app`. */
export type Resident = { readonly app?: AppId; readonly folders: readonly Folder[] };
export type StopAnswer = {
  readonly hasStopped: boolean;
  /** What still runs. */
  readonly apps: readonly AppId[];
  readonly folders: readonly Folder[];
};

/** What a router needs to stop a second writer without its agent. */
export type Rivals = {
  /** Absent hosts. A removed one is asked only `until` this time, in wall ms. */
  readonly hosts: readonly {
    readonly peer: PeerId;
    readonly places: readonly Place[];
    readonly until?: number;
  }[];
  /** The folders that this host's volumes have overruled. */
  readonly folders: readonly Folder[];
};

/**
 * The volumes that another host must stop. A table can be old, so it counts only for volumes that still run here: the
 * other host may have stopped them and taken them back.
 */
export function secondWriters(
  rivals: Rivals,
  ours: readonly Folder[],
  theirs: readonly Folder[],
): readonly VolumeId[] {
  return rivals.folders.flatMap(({ volume, copy }) =>
    isInScope([volume], ours) && theirs.some((each) => each.volume === volume && each.copy === copy)
      ? volume
      : [],
  );
}

export function isInScope(scope: StopScope, folders: readonly Pick<Folder, 'volume'>[]): boolean {
  return scope === 'all' || folders.some(({ volume }) => scope.includes(volume));
}

export function writeStopRequest(scope: StopScope): string {
  const text = scope === 'all' ? scope : scope.join(',');
  return `GET / HTTP/1.1\r\nHost: ${HOST}\r\n${ORDER_HEADER}: ${text}\r\n\r\n`;
}

/** Null for any other kind of request. */
export function parseStopRequest({ host, headers }: Pick<RequestHead, 'host' | 'headers'>): StopScope | null {
  const text = host === HOST ? valueOf(headers, ORDER_HEADER) : null;
  return text === null || text === 'all' ? text : (listOf(text) as VolumeId[]);
}

export function writeStopAnswer({ hasStopped, apps, folders }: StopAnswer): string {
  return [
    'HTTP/1.1 200 OK',
    `${ORDER_HEADER}: ${hasStopped ? 'stopped' : 'running'}`,
    `${APPS_HEADER}: ${textOf(apps)}`,
    `${FOLDERS_HEADER}: ${textOf(folders.map(({ volume, copy, epoch = '' }) => `${volume}.${copy}.${epoch}`))}`,
    'Content-Length: 0\r\n\r\n',
  ].join('\r\n');
}

/** Null for an answer without these headers. */
export function parseStopAnswer({ headers }: Pick<ResponseHead, 'headers'>): StopAnswer | null {
  const outcome = valueOf(headers, ORDER_HEADER);
  if (outcome === null) return null;
  return {
    hasStopped: outcome === 'stopped',
    apps: listOf(valueOf(headers, APPS_HEADER)) as AppId[],
    folders: listOf(valueOf(headers, FOLDERS_HEADER)).map((name) => {
      const [volume, copy = '', epoch = ''] = name.split('.');
      return { volume: volume as VolumeId, copy, ...(epoch !== '' && { epoch: Number(epoch) }) };
    }),
  };
}

function textOf(ids: readonly string[]): string {
  return [...new Set(ids)].slice(0, IDS_MAX).join(',');
}

function listOf(text: string | null): string[] {
  return (text ?? '').split(',').filter((id) => id !== '');
}
