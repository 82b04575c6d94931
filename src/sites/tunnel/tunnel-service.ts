import { z } from 'zod';
import type { LinkService } from '../../interfaces/site-links.ts';

const words = z.array(z.string().max(100)).max(100).readonly();

const officeUser = z.object({
  user: z.string().max(400),
  /** The app's id at the office. Null for an admin who names none of its apps. */
  app: z.string().max(100).nullable(),
  appName: z.string().max(100).optional(),
  isAdmin: z.boolean(),
  permissions: words,
  scopes: words,
});

/** A user of the office, with their rights on one of its apps. A site ignores the rights that it does not know. */
export type OfficeUser = Readonly<z.infer<typeof officeUser>>;

/** After the reply, the channel is an HTTP connection to the site's API. The office passes it on unread. */
export const tunnelService: LinkService<OfficeUser, object> = {
  name: 'api',
  answeredBy: 'site',
  purposes: ['apps'],
  request: officeUser,
  reply: z.looseObject({}),
};
