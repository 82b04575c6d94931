import { may } from '../lib/rights.ts';

export const mayInstall = (): boolean => may({ method: 'POST', needs: 'member', isProtected: true });
