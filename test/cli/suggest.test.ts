import { expect, test } from 'vitest';
import { commandNames } from '../../cli/commands.ts';
import { suggest } from '../../cli/lib/line/suggest.ts';

test('no guess leads to a command or flag that destroys', () => {
  const topics = new Set(commandNames().map((name) => name.split(':')[0]));
  const verbs = [
    'restore',
    'undestroy',
    'recover',
    'move',
    'remote',
    'renew',
    'deploy',
    'set',
    'own',
    'destory',
  ];
  const suggested = [...topics].flatMap((topic) =>
    verbs.map((verb) => suggest(`${topic}:${verb}`, commandNames())),
  );
  expect(suggested.join()).not.toMatch(/:(destroy|remove|discard|revoke|reset|unset|down|rm|kill)\b/);
  expect(suggest('--forge', ['--force'])).toBeNull();
});

test.each(['apps:undestroy', 'apps:undo', 'apps:recover', 'app:restore'])(
  '%s leads to apps:restore',
  (guess) => {
    expect(suggest(guess, commandNames())).toBe('apps:restore');
  },
);
