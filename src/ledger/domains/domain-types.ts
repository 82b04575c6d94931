import type { AppId, CertId } from '../../ids.ts';
import type { UserEmail } from '../values.ts';

/** The user who added a domain, and whether they were an admin then. A stored op may not say. */
export type AddedBy = { readonly user: UserEmail; readonly isAdmin: boolean };

/** Ops for custom domains: an app's hostnames other than its default one. */
export type DomainBody =
  | {
      readonly kind: 'domain.add';
      readonly app: AppId;
      readonly hostname: string;
      readonly domain: string;
      readonly addedBy?: AddedBy | undefined;
    }
  | { readonly kind: 'domain.remove'; readonly app: AppId; readonly hostname: string }
  /** `domain` is the domain's id. If `cert` is null, any matching certificate is used. */
  | {
      readonly kind: 'domain.update';
      readonly app: AppId;
      readonly domain: string;
      readonly cert: CertId | null;
    };

export type DomainCommand =
  /** If `cert` is absent or null, any matching certificate is used. */
  | {
      readonly type: 'domain.add';
      readonly app: AppId;
      readonly hostname: string;
      readonly domain: string;
      readonly cert?: CertId | null;
    }
  | {
      readonly type: 'domain.update';
      readonly app: AppId;
      readonly hostname: string;
      readonly cert: CertId | null;
    }
  | { readonly type: 'domain.remove'; readonly app: AppId; readonly hostname: string };

export type Domain = {
  readonly hostname: string;
  readonly domain: string;
  readonly createdAt: number;
  readonly addedBy?: AddedBy;
  /** The preferred certificate. If null, any matching certificate of the app is used. */
  readonly cert: CertId | null;
};
