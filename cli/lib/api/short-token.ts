import { ApiError } from '../line/cli-error.ts';
import type { Client } from './client.ts';

const TOKEN_SECONDS = 12 * 3_600;

/** Keeps the host's permanent token off the network. Returns `own` if its scope cannot create tokens. */
export async function shortToken(api: Client, own: string | null): Promise<string | null> {
  const body = { description: 'Dashboard', expires_in: TOKEN_SECONDS, kith_session: true };
  try {
    return (await api.post('/oauth/authorizations', body)).access_token?.token ?? null;
  } catch (error) {
    if (error instanceof ApiError && error.status === 403) return own;
    throw error;
  }
}
