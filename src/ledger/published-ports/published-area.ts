import { z } from 'zod';
import { atApp, type Area } from '../area.ts';
import { app, count, peer, processType, text } from '../body-fields.ts';
import { writtenBy } from '../register.ts';
import { limitEarlierPorts, publishPort, unpublishPort } from './decide-published.ts';
import { rangeKey } from './port-range.ts';
import {
  PORT_MAX,
  PUBLISHED_PORTS_MAX,
  type PublishedPortBody,
  type PublishedPortCommand,
} from './published-types.ts';

const number = z.int().min(1).max(PORT_MAX);
const start = { app, protocol: z.enum(['tcp', 'udp']), first: number };

export const publishedPortArea: Area<PublishedPortBody, PublishedPortCommand> = {
  bodies: {
    'port.publish': z
      .object({
        ...start,
        count: z.int().min(1).max(PUBLISHED_PORTS_MAX),
        type: processType,
        inside: number.nullable(),
        hasProxyProtocol: z.boolean(),
        allow: text(16_000).exactOptional(),
        hosts: z.array(peer).exactOptional(),
        since: count.nullable(),
      })
      .refine((body) => Math.max(body.first, body.inside ?? 0) + body.count - 1 <= PORT_MAX),
    'port.unpublish': z.object(start),
  },
  folds: {
    'port.publish': (edit, op, { kind: _kind, app: _app, since, ...port }) =>
      edit.change('published', rangeKey(port), (register) =>
        writtenBy(op, register, { ...port, since: since ?? op.hlc.ms }),
      ),
    'port.unpublish': (edit, op, body) =>
      edit.change('published', rangeKey(body), (register) => writtenBy(op, register, null)),
  },
  commands: {
    // Outside ports are unique across all apps, so these commands share one home peer.
    'port.publish': { home: () => 'the ports', decide: publishPort },
    'port.limit': { home: () => 'the ports', decide: limitEarlierPorts },
    'port.unpublish': { home: atApp, decide: unpublishPort },
  },
};
