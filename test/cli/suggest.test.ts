import { expect, test } from 'vitest';
import { namesInHelp } from '../../cli/commands.ts';
import { suggest } from '../../cli/lib/line/suggest.ts';

test('no guess leads to a command or flag that destroys', () => {
  const topics = new Set(namesInHelp().map((name) => name.split(':')[0]));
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
    verbs.map((verb) => suggest(`${topic}:${verb}`, namesInHelp())),
  );
  expect(suggested.join()).not.toMatch(/:(destroy|remove|discard|revoke|reset|unset|down|rm|kill)\b/);
  expect(suggest('--forge', ['--force'])).toBeNull();
});

test.each(['apps:undestroy', 'apps:undo', 'apps:recover', 'app:restore'])(
  '%s leads to apps:restore',
  (guess) => {
    expect(suggest(guess, namesInHelp())).toBe('apps:restore');
  },
);
