import { z } from 'zod';
import { del, get, json, post, put } from '../endpoint.ts';
import type { StackHoldResource, StacksResource } from '../hosts/kith-stack.ts';

export const stackEndpoints = {
  list: get('/kith/stacks', { title: 'List stack images', needs: 'user', result: json<StacksResource>() }),
  put: put('/kith/stacks/:arch', {
    title: 'Upload a stack image',
    needs: 'admin',
    status: 201,
    result: json<StacksResource>(),
  }),
  order: post('/kith/stacks/order', {
    title: 'Build the stack, and move dynos into containers',
    needs: 'admin',
    status: 202,
    body: z.object({
      stack: z.string().max(64).optional(),
      base: z
        .string()
        .max(255)
        .regex(/^(?:[\w.-]+:\d+\/)?[a-z0-9][a-z0-9_./-]*$/, 'expected a repository without a tag')
        .optional(),
    }),
    result: json<StacksResource>(),
  }),
  update: post('/kith/stacks/update', {
    title: "Update the stack's packages",
    needs: 'admin',
    status: 202,
    body: z.object({ stack: z.string().max(64).optional() }),
    result: json<StacksResource>(),
  }),
  cancel: del('/kith/stacks/order', {
    title: 'Stop building the stack',
    needs: 'admin',
    result: json<StacksResource>(),
  }),
  holdInfo: get('/kith/apps/:app/stack-hold', {
    title: 'Show whether an app is on hold on its former stack',
    needs: 'view',
    result: json<StackHoldResource>(),
  }),
  hold: put('/kith/apps/:app/stack-hold', {
    title: 'Put an app back on its former stack, and hold it there',
    needs: 'operate',
    status: 202,
    result: json<StackHoldResource>(),
  }),
  endHold: del('/kith/apps/:app/stack-hold', {
    title: 'Let an app take the current stack again',
    needs: 'operate',
    status: 202,
    result: json<StackHoldResource>(),
  }),
  /** A `.tar.zst` of the root file system. The app's dynos can read the same files. */
  archive: get('/kith/apps/:app/stacks/:stack/:arch', {
    title: 'Download a stack image to run an app elsewhere',
    needs: 'deploy',
    isStream: true,
  }),
};
