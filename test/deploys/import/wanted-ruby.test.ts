import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { rubyWarnings, sourceWarnings } from '../../../cli/lib/deploys/import/stack/stack-warnings.ts';
import { parseWantedRuby, readRubyFiles } from '../../../cli/lib/deploys/import/stack/wanted-ruby.ts';
import { NEWEST_STACK } from '../../../src/stacks.ts';

test.each<[Record<string, string>, RegExp]>([
  [{ Gemfile: 'ruby "3.3.9" # was jruby' }, /^$/],
  [{ Gemfile: "ruby '~> 3.4.0'" }, /Ruby 3\.4, but debian-13 has 3\.3.*download/],
  [{ Gemfile: 'ruby ">= 2.7"', 'Gemfile.lock': 'RUBY VERSION\r\n   ruby 3.2.2p53\r\n' }, /3\.2\.2,/],
  [{ Gemfile: 'ruby file: ".ruby-version"', '.ruby-version': 'ruby-3.0.7\n' }, /only 3\.1 and newer/],
  [{ Gemfile: 'ruby "3.1.4", engine: "jruby"' }, /jruby, which/],
  [{ Gemfile: '# ruby "2.7.0"\ngem "ruby-vips"' }, /no exact Ruby version/],
  [{ Gemfile: '', '.tool-versions': 'nodejs 22.1.0\nruby 3.4.8\n' }, /Ruby 3\.4\.8, but/],
])('the plan for %j on debian-13 says %s', (files, warning) => {
  expect(rubyWarnings(parseWantedRuby(new Map(Object.entries(files))), NEWEST_STACK).join()).toMatch(warning);
});

test('the plan says why no source could be read, even if the app names no buildpack', async () => {
  const source = await readRubyFiles([
    { kind: 'source', version: '1', open: () => Promise.reject(new Error('No such commit')) },
    { kind: 'source', version: '1', open: () => Promise.resolve(Readable.from([Buffer.from('<html>')])) },
  ]);
  for (const isRuby of [true, false])
    expect(sourceWarnings(source, isRuby, null).join()).toMatch(
      /not checked.*No such commit; incorrect header/,
    );
});
