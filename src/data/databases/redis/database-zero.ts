/*
 * Apps written for Heroku expect database 0 and a URL without a path. Every connection starts in that database, and
 * Redis cannot keep a user out of it. So only an add-on that is alone on its server gets it, and no other may follow.
 */
import type { AddonId } from '../../../ids.ts';
import type { Addon } from '../../../ledger/addons/addon-types.ts';

export function databaseIn({ pathname }: URL): string {
  return pathname.slice(1) || '0';
}

/** The URL is sealed, so this id tells the ledger's readers that an add-on has database 0. */
export function providerIdOf(addon: AddonId, database: number): string {
  return database === 0 ? `${addon}/0` : addon;
}

export function beganInDatabaseZero({ id, providerId }: Addon): boolean {
  return providerId === providerIdOf(id, 0);
}
