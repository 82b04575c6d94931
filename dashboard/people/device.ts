/* The proof that this browser has known a user's password. It gives no access, so it outlives a sign-out. */
import type { DeviceResource } from '../../src/api/sign-in/credential.ts';
import { readSaved, save } from '../lib/saved.ts';

const keyOf = (user: string): string => `kith-device ${user.toLowerCase()}`;

export const deviceOf = (user: string): string | null => readSaved('localStorage', keyOf(user));

export function rememberDevice({ user, device }: DeviceResource): void {
  save('localStorage', keyOf(user), device);
}
