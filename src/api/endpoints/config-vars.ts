import { z } from 'zod';
import { get, json, patch } from '../endpoint.ts';
import { configKey, envValue } from '../fields.ts';
import type { ConfigVars } from '../config-vars.ts';
import type { ConfigInUseResource } from '../deploys/config-in-use.ts';

/** Null unsets a var. `__proto__` is rejected, because parsing would silently drop it. */
export const configPatch = z
  .unknown()
  .refine((value) => !Object.hasOwn(Object(value), '__proto__'), 'the key "__proto__" is reserved')
  .pipe(z.record(configKey, envValue.nullable()));

export const configVarEndpoints = {
  show: get('/apps/:app/config-vars', {
    title: 'Show config vars',
    needs: 'deploy',
    isProtected: true,
    result: json<ConfigVars>(),
  }),
  update: patch('/apps/:app/config-vars', {
    title: 'Set and unset config vars',
    needs: 'deploy',
    body: configPatch,
    isProtected: true,
    result: json<ConfigVars>(),
  }),
  inUse: get('/kith/apps/:app/config-in-use', {
    title: 'Show the config vars that serve, and the changes that are not in use yet',
    needs: 'deploy',
    isProtected: true,
    result: json<ConfigInUseResource>(),
  }),
  ofRelease: get('/apps/:app/releases/:release/config-vars', {
    title: 'Show the config vars of a release',
    needs: 'deploy',
    isProtected: true,
    result: json<ConfigVars>(),
  }),
};
