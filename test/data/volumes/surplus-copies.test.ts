import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { dynoCopyId, type DynoFate } from '../../../src/api/data/ended-data.ts';
import { endedResources } from '../../../src/api/data/unkept.ts';
import {
  surplusCopies,
  type SizedCopy,
  TYPE_BYTES_MAX,
  UNCOMPARED_COPIES_MAX,
} from '../../../src/data/volumes/surplus-copies.ts';
import type { AppId, DynoId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { dynoCopyFolder, parseDynoCopy } from '../../../src/lib/names/dyno-copy.ts';

const MIB = 2 ** 20;

function copyAt(at: number, about: Partial<SizedCopy>): SizedCopy {
  return {
    app: 'a' as AppId,
    type: 'web',
    index: 1,
    isOneOff: false,
    at,
    id: String(at).padStart(10, '0'),
    bytes: 8_192,
    ...about,
  };
}

function afterEndings(all: readonly SizedCopy[]): readonly SizedCopy[] {
  let trash: readonly SizedCopy[] = [];
  for (const copy of all) {
    const surplus = surplusCopies([copy, ...trash]);
    trash = [...trash, copy].filter((each) => !surplus.includes(each));
  }
  return trash;
}

test('after any endings, each type has all that fits, with its newest and its first largest copy', () => {
  const ending = fc.record({
    app: fc.constantFrom('a' as AppId, 'b' as AppId),
    isOneOff: fc.boolean(),
    bytes: fc.option(fc.nat(8).map((eighths) => eighths * 128 * MIB)),
  });
  const total = (copies: readonly SizedCopy[]) =>
    copies.reduce((sum, { bytes }) => sum + Math.max(bytes!, MIB), 0);
  const property = fc.property(fc.array(ending, { maxLength: 60 }), (endings) => {
    const all = endings.map((each, at) => copyAt(at, each));
    const trash = afterEndings(all);
    const withFiles = all.filter(({ bytes }) => bytes !== null);
    for (const own of Map.groupBy(withFiles, ({ app, isOneOff }) => `${app} ${isOneOff}`).values()) {
      const kept = own.filter((each) => trash.includes(each));
      expect(kept).toContain(own.at(-1));
      expect(kept).toContain(own.toSorted((a, b) => b.bytes! - a.bytes!)[0]);
      expect(total(kept)).toBeLessThanOrEqual(TYPE_BYTES_MAX);
      if (total(own) <= TYPE_BYTES_MAX) expect(kept).toEqual(own);
    }
    expect(trash.filter(({ bytes }) => bytes === null).length).toBeLessThanOrEqual(4);
    for (const { bytes: _, ...name } of all)
      expect(parseDynoCopy(`.trash/${dynoCopyFolder(name)}`)).toEqual(name);
  });
  fc.assert(property, { seed: 96 });
});

test('an oversized copy and the others do not push each other out', () => {
  const all = [{}, { bytes: 5_000 * MIB }, {}, {}].map((about, at) => copyAt(at, about));
  expect(afterEndings(all)).toEqual(all);
});

test('copies in the reserve have a smaller limit, which spares the earlier ones', () => {
  const all = Array.from({ length: 9 }, (_, at) => copyAt(at, { bytes: 60 * MIB, isTight: at > 2 }));
  expect(afterEndings(all).map(({ at }) => at)).toEqual([0, 1, 2, 3, 8]);
});

test('a crash loop loses only exact duplicates', () => {
  const loop = (sumAt: (at: number) => string) =>
    Array.from({ length: 300 }, (_, at) => copyAt(at, { sum: at === 120 ? 'rows' : sumAt(at) }));
  const [same, different] = [loop(() => 'empty'), loop(String)];
  expect(afterEndings(same)).toHaveLength(UNCOMPARED_COPIES_MAX);
  expect(afterEndings(same)).toEqual(expect.arrayContaining([same[120], same.at(-1)]));
  expect(afterEndings(different)).toEqual(different);
});

test('tiny copies are bounded in number, and the latest of equals go first', () => {
  const all = Array.from({ length: TYPE_BYTES_MAX / MIB + 2 }, (_, at) => copyAt(at, {}));
  expect(surplusCopies(all)).toEqual(all.slice(-3, -1));
});

test('no copy is offered in place of a volume, except by the command that mounts it', () => {
  const kept = [{ folder: '/app/storage', databases: ['db.sqlite3'], isWhole: true, part: 'app' }];
  const fate: DynoFate = { dyno: 'old' as DynoId, type: 'web', index: 1, state: 'ended', kept, lost: [] };
  const said = (about: object, type?: string) => {
    const volume = { name: 'data', mount: { type: 'web', path: '/app/storage' }, ...about };
    const app = { name: 'blog', volumes: new Map([['id', volume]]) } as unknown as App;
    return endedResources(app, [fate], type)
      .flatMap(({ lines }) => lines)
      .join();
  };
  expect(said({ links: [] })).toBe('');
  expect(said({})).toMatch(/^The app now uses volume data\. [^:]*$/);
  expect(said({}, 'web')).toContain('--into blog/data');
});

test('the copies of two dynos of one name are told apart, and the older comes first', () => {
  const kept = [{ folder: '/app', databases: ['db.sqlite3'], isWhole: false, part: 'app' }];
  const fates = [5, 9_000].map((ageMs): DynoFate => ({
    dyno: `d${ageMs}` as DynoId,
    type: 'web',
    index: 1,
    state: 'ended',
    kept,
    lost: [],
    ageMs,
  }));
  const app = { name: 'blog', volumes: new Map() } as unknown as App;
  expect(endedResources(app, fates).map(({ copy, lines }) => [copy, lines[0]?.split(' had ')[0]])).toEqual([
    [dynoCopyId(fates[1]!.dyno), 'web.1 (the older one)'],
    [dynoCopyId(fates[0]!.dyno), 'web.1 (a newer one)'],
  ]);
});
