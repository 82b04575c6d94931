/*
 * The custom domains of a route table. A process keeps many of them in a `BucketMap`, so that a change neither copies nor
 * compares them all. Between processes they are always a plain object.
 */

import { BucketMap } from '../../lib/collections/bucket-map.ts';

export type Hosts<T> = Readonly<Record<string, T>> | BucketMap<T>;

export function toHosts<T>(map: ReadonlyMap<string, T>): Hosts<T> {
  return map instanceof BucketMap ? (map as BucketMap<T>) : Object.fromEntries(map);
}

export function hostsAsMap<T>(hosts: Hosts<T>): ReadonlyMap<string, T> {
  return hosts instanceof BucketMap ? hosts : new Map(Object.entries(hosts));
}

export function plainHosts<T>(hosts: Hosts<T>): Readonly<Record<string, T>> {
  return hosts instanceof BucketMap ? Object.fromEntries(hosts) : hosts;
}
