import { z } from 'zod';
import { del, get, json, patch, post, put } from '../endpoint.ts';
import type { RepositoryResource } from '../deploys/repository.ts';

/** Approximates `git check-ref-format`. Git itself rejects any other invalid names. */
const branch = z
  .string()
  .max(255)
  .regex(/^(?![-/.])(?!.*(?:\.\.|\/\/|@\{|[\s~^:?*[\\\p{Cc}]))\S*[^/.]$/u, 'is not a valid branch name');

export const connect = z.object({
  url: z.string().min(1).max(1_500),
  branch: branch.nullish(),
  /** Used to fetch over HTTPS and to report statuses to the git host. */
  token: z
    .string()
    .min(1)
    .max(500)
    .regex(/^[\x21-\x7e]+$/, 'must be printable ASCII')
    .nullish(),
});

export const webhookEndpoints = {
  /** Signed by the git host, in its own format. */
  take: post('/kith/webhooks/:app', {
    title: 'Receive a webhook from a git host',
    needs: 'nothing',
    status: 202,
    result: json<{ readonly message: string }>(),
  }),
};

/** The external git repository that an app is automatically deployed from. */
export const repositoryEndpoints = {
  info: get('/kith/apps/:app/repository', {
    title: 'Show the repository an app is deployed from',
    needs: 'view',
    result: json<RepositoryResource>(),
  }),
  connect: put('/kith/apps/:app/repository', {
    title: 'Deploy each new commit of a repository',
    needs: 'deploy',
    body: connect,
    result: json<RepositoryResource>(),
  }),
  appJson: post('/kith/apps/:app/repository/app-json', {
    title: 'Read the app.json of a repository, without a deploy',
    needs: 'deploy',
    body: connect,
    status: 200,
    result: json<{ readonly text: string | null }>(),
  }),
  update: patch('/kith/apps/:app/repository', {
    title: "Change the settings of an app's repository",
    needs: 'deploy',
    body: z.object({ skip_ci: z.boolean() }),
    result: json<RepositoryResource>(),
  }),
  disconnect: del('/kith/apps/:app/repository', {
    title: 'Disconnect an app from its repository',
    needs: 'deploy',
    result: json<RepositoryResource>(),
  }),
  deploy: post('/kith/apps/:app/repository/deploys', {
    title: 'Deploy the latest commit of the repository now',
    needs: 'deploy',
    status: 202,
    result: json<RepositoryResource>(),
  }),
};
