import { z } from 'zod';
import type { CaaResource } from '../../../../src/api/certificates/acme.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { AcmeSettings } from '../../../../src/ledger/domains/acm-types.ts';
import { AcmeError, detailText, withAcme } from './acme-transport.ts';

const LOOK_UP_MS = 20_000;
/** RFC 8555 7.1.1. */
const directoryShape = z.object({ meta: z.object({ caaIdentities: z.array(z.hostname()) }) });

/** Asks the certificate authority for the values of a CAA record that admits only this account (RFC 8657). */
export async function lookUpCaa({ directory, ca }: AcmeSettings, accountKey: string): Promise<CaaResource> {
  try {
    return await withAcme({ ca, signal: AbortSignal.timeout(LOOK_UP_MS) }, async ({ Client, axios }) => {
      const client = new Client({ directoryUrl: directory, accountKey });
      await client.createAccount({ onlyReturnExisting: true });
      const listed = directoryShape.safeParse((await axios.get(directory)).data);
      return {
        issuer: listed.data?.meta.caaIdentities[0] ?? null,
        account_url: detailText(client.getAccountUrl()),
      };
    });
  } catch (cause) {
    if (!(cause instanceof AcmeError)) throw cause;
    throw new PlatformError('conflict', `Cannot look up the ACME account. ${cause.message}`, {
      hint: 'The account is created with the first automatic certificate. Try again once an app has one',
      cause,
    });
  }
}
