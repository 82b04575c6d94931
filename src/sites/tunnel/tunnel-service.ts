import { z } from 'zod';
import type { LinkService } from '../../interfaces/site-links.ts';

/** A user of the office, with their rights on one of its apps. A site ignores the rights that it does not know. */
export type OfficeUser = {
  readonly user: string;
  /** The app's id at the office. Null for an admin who names none of its apps. */
  readonly app: string | null;
  readonly appName?: string | undefined;
  /** An older office does not say. */
  readonly isAdmin?: boolean | undefined;
  readonly permissions: readonly string[];
  readonly scopes: readonly string[];
};

const words = z.array(z.string().max(100)).max(100);

/** After the reply, the channel is an HTTP connection to the site's API. The office passes it on unread. */
export const tunnelService: LinkService<OfficeUser, { readonly knowsAdmins?: boolean | undefined }> = {
  name: 'api',
  answeredBy: 'site',
  purposes: ['apps'],
  request: z.object({
    user: z.string().max(400),
    app: z.string().max(100).nullable(),
    appName: z.string().max(100).optional(),
    isAdmin: z.boolean().optional(),
    permissions: words,
    scopes: words,
  }),
  reply: z.object({ knowsAdmins: z.boolean().optional() }),
};
