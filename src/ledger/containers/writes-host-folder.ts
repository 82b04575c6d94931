import type { App } from '../apps/app-types.ts';
import { privilegesOf } from './privileges.ts';

export function writesHostFolder({ containers }: App): boolean {
  return containers.values().some((each) => privilegesOf(each, 'folder').some(({ readonly }) => !readonly));
}
