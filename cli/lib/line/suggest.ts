import { nearest } from '../../../src/lib/text/nearest.ts';

/** The last words of commands, and the flags, that delete something or take it away. */
const DESTROYS =
  /(?:^|:|^--)(?:destroy|delete|discard|remove|rm|purge|prune|clear|collect|reset|revoke|down|leave|kill|killall|detach|disconnect|un(?!do$)\w+|force|overwrite|wipe)(?:-[\w-]+)?$|^--volumes$/;
const UNDOES = /:(?:undestroy|undelete|unremove|untrash|undo|recover|revive|trash)$/;

/** The command or flag that a user may have meant. Never one that destroys: opposites such as "restore" and "destroy" are close. */
export function suggest(guess: string, names: readonly string[]): string | null {
  const restore = guess.replace(UNDOES, ':restore');
  const meant = names.includes(restore) ? restore : nearest(guess, names);
  return meant === null || DESTROYS.test(meant) ? null : meant;
}
