import type { AppId } from '../../ids.ts';

/** An office sets this on its answer to a write that named its act. The client may then ask for the act's changes. */
export const SITE_CHANGES_HEADER = 'kith-site-changes';

/** What happens to one app at some sites, and when. */
export type SiteChange = {
  readonly app: { readonly id: AppId; readonly name: string };
  readonly sites: readonly string[];
  readonly message: string;
};
