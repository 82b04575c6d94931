import { z } from 'zod';
import { get, json, patch } from '../endpoint.ts';
import { userName } from '../fields.ts';
import type { AccountResource, UserResource } from '../people/account.ts';
import { ignored } from '../ignored-fields.ts';

/** The fields that Heroku lets users change. A Kith account consists only of a name, which is fixed. */
const update = z.object({
  name: z.string().max(200).nullish(),
  allow_tracking: ignored(z.boolean()),
  beta: ignored(z.boolean()),
  email: userName.optional(),
});

export const accountEndpoints = {
  show: get('/account', {
    title: 'Show the current user',
    needs: 'user',
    scope: 'identity',
    result: json<AccountResource>(),
  }),
  update: patch('/account', {
    title: 'Update the account (accepted for compatibility; changes nothing)',
    needs: 'user',
    scope: 'global',
    body: update,
    result: json<AccountResource>(),
  }),
  rateLimits: get('/account/rate-limits', {
    title: 'Show how many requests are left',
    needs: 'user',
    scope: 'identity',
    result: json<{ readonly remaining: number }>(),
  }),
  user: get('/users/:user', {
    title: 'Show a user (`~` for the current user)',
    needs: 'user',
    scope: 'identity',
    result: json<UserResource>(),
  }),
};
