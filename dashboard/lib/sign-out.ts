import { request, toApiError } from './api.ts';
import { session, signOut } from './session.ts';
import { Store } from './store.ts';

/** Whether the peer failed to confirm the last sign-out. */
export const isSignOutUnconfirmed = new Store(false);

/** Forgets the token at once, then asks the peer to revoke it if it is a session. */
export async function endSession(): Promise<void> {
  const { token } = session.get();
  isSignOutUnconfirmed.set(false);
  signOut({ wasRejected: false });
  if (token === null) return;
  try {
    await request('DELETE', '/kith/sessions/current', { token });
  } catch (error) {
    isSignOutUnconfirmed.set(toApiError(error).status !== 401);
  }
}
