import { z } from 'zod';
import type { RepositoryId } from '../../ids.ts';
import { UUID, app, bytes, count, matching, opId, text, user, type BodySchemas } from '../body-fields.ts';
import type { RepositoryBody } from './repository-types.ts';

const repository = matching<RepositoryId>(UUID);
const commit = matching<string>(/^[0-9a-f]{40}(?:[0-9a-f]{24})?$/);

export const repositoryBodies: BodySchemas<RepositoryBody> = {
  'repository.set': z.object({
    app,
    settings: z
      .object({
        repository,
        url: text(2_000),
        branch: text(255).nullable(),
        deployKey: z.object({ public: text(1_000), private: bytes }).nullable(),
        hookSecret: bytes,
        token: bytes.nullable(),
        user,
        obeysSkipMarks: z.boolean().exactOptional(),
        createdAt: z.number().exactOptional(),
      })
      .nullable(),
  }),
  'repository.ask': z.object({
    app,
    repository,
    by: z.enum(['user', 'webhook']),
    commit: commit.nullable(),
  }),
  'repository.report': z.object({
    app,
    repository,
    deploy: z
      .object({
        commit,
        status: z.enum(['building', 'deployed', 'failed']),
        reason: text(2_000).nullable(),
        turn: count,
        attempt: count,
      })
      .nullable(),
    trouble: text(2_000).nullable(),
    answered: opId.nullable(),
    hostKeys: text(10_000).nullable(),
    skipped: z
      .object({ commit, reason: text(2_000), knowsSetting: z.literal(true).exactOptional() })
      .nullable()
      .exactOptional(),
    statusTrouble: text(2_000).nullable().exactOptional(),
  }),
};
