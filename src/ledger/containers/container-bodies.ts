import { z } from 'zod';
import { app, bytes, count, processType, text, type BodySchemas } from '../body-fields.ts';
import type { ContainerBody } from './container-types.ts';
import { privilege } from './privileges.ts';

export const containerSettings = z.object({
  port: count.exactOptional(),
  isPortForSlug: z.boolean().exactOptional(),
  isLoopback: z.boolean().exactOptional(),
  capDrop: z.array(text(64)).exactOptional(),
  user: text(200).exactOptional(),
  entrypoint: z.array(z.string()).exactOptional(),
  workingDir: text(1_024).exactOptional(),
  hostname: text(64).exactOptional(),
  domainname: text(64).exactOptional(),
  extraHosts: z.array(text(300)).exactOptional(),
  hasDockerDefaults: z.boolean().exactOptional(),
  isOffline: z.boolean().exactOptional(),
  needsTunnel: z.boolean().exactOptional(),
  isTunnelGuessed: z.boolean().exactOptional(),
  hasInit: z.boolean().exactOptional(),
  stopSignal: text(20).exactOptional(),
  stopSeconds: count.exactOptional(),
  bootSeconds: count.exactOptional(),
  isBootChosen: z.boolean().exactOptional(),
  isSized: z.boolean().exactOptional(),
  memoryMiB: count.exactOptional(),
  reservedMiB: count.exactOptional(),
  cpus: z.number().positive().exactOptional(),
  pids: count.exactOptional(),
  shmMiB: count.exactOptional(),
});

const file = z.object({ content: bytes, bytes: count, mode: count.max(0o777), uid: count, gid: count });

export const containerBodies: BodySchemas<ContainerBody> = {
  'container.set': z.object({ app, type: processType, settings: containerSettings }),
  'container.root': z.object({ app, type: processType, on: z.boolean() }),
  'container.privileges': z.object({
    app,
    type: processType,
    privileges: z.array(privilege),
    hasHostPorts: z.literal(true).exactOptional(),
  }),
  'container.file': z.object({ app, type: processType, path: text(1_024), file: file.nullable() }),
};
