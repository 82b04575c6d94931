import { get, json } from '../endpoint.ts';

/** Stubs for resources that Kith does not have, but that Heroku's clients fetch alongside other data. */
export const absentEndpoints = {
  webhooks: get('/apps/:app/webhooks', {
    title: 'List webhooks',
    needs: 'view',
    result: json<readonly never[]>(),
  }),
  accountFeatures: get('/account/features', {
    title: 'List account features',
    needs: 'user',
    result: json<readonly never[]>(),
  }),
  accountFeature: get('/account/features/:feature', {
    title: 'Show an account feature',
    needs: 'user',
    result: json<{ readonly name: string; readonly enabled: boolean; readonly state: string }>(),
  }),
  keys: get('/account/keys', { title: 'List SSH keys', needs: 'user', result: json<readonly never[]>() }),
};
