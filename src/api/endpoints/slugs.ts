import { z } from 'zod';
import { get, json, post, put, type Empty } from '../endpoint.ts';
import { label, processType, remark } from '../fields.ts';
import { ref } from './pipelines.ts';
import type { SlugResource } from '../deploys/slug.ts';

const create = z.object({
  process_types: z.record(processType, z.string().min(1).max(32_768)),
  stack: ref.nullish(),
  commit: label(200).nullish(),
  commit_description: remark,
  checksum: label(200).nullish(),
  buildpack_provided_description: label(200).nullish(),
});

export const slugEndpoints = {
  create: post('/apps/:app/slugs', {
    title: 'Create a slug and get its upload URL',
    needs: 'deploy',
    body: create,
    result: json<SlugResource>(),
  }),
  info: get('/apps/:app/slugs/:slug', { title: 'Show a slug', needs: 'view', result: json<SlugResource>() }),
  archive: get('/apps/:app/slugs/:slug/archive', {
    title: 'Download a slug',
    needs: 'deploy',
    isStream: true,
  }),
  put: put('/slugs/:secret', { title: 'Upload a slug', needs: 'nothing', result: json<Empty>() }),
};
