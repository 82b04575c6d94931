import { z } from 'zod';
import { del, get, json, patch, post } from '../endpoint.ts';
import { appName, flag, givenName, label, newAppStack } from '../fields.ts';
import type { AppResource } from '../app.ts';

/** The Heroku CLI sends `space` and `internal_routing` for personal apps too. */
export const newApp = z.object({
  name: appName.nullish(),
  stack: newAppStack,
  region: givenName,
  space: givenName,
  internal_routing: flag.nullish().catch(null),
});
const update = z.object({
  name: appName.optional(),
  maintenance: flag.optional(),
  build_stack: label(200).optional(),
  /** Sent by `pg:upgrade`, to change the stack of a database server. */
  upgrade_database: z.boolean().optional(),
});

export const appEndpoints = {
  list: get('/apps', { title: 'List apps', needs: 'user', result: json<readonly AppResource[]>() }),
  listOfUser: get('/users/:user/apps', {
    title: "List a user's apps",
    needs: 'user',
    result: json<readonly AppResource[]>(),
  }),
  create: post('/apps', {
    title: 'Create an app',
    needs: 'member',
    body: newApp,
    result: json<AppResource>(),
  }),
  info: get('/apps/:app', { title: 'Show an app', needs: 'view', result: json<AppResource>() }),
  update: patch('/apps/:app', {
    title: 'Rename an app, or set its maintenance mode or stack',
    needs: 'operate',
    orNeeds: 'manage',
    body: update,
    result: json<AppResource>(),
  }),
  destroy: del('/apps/:app', {
    title: 'Destroy an app',
    needs: 'manage',
    result: json<AppResource>(),
  }),
};
