import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { CatalogueEntryResource } from '../../src/api/install.ts';
import { Icon } from '../icons/icon.tsx';
import { CATEGORIES, categoryOf, programTitle } from '../icons/programs.ts';
import { Empty, Section } from '../parts/basics.tsx';
import { Field } from '../parts/fields.tsx';
import { RecentInstalls } from './recent-installs.tsx';
import { formatMiB } from '../../src/lib/text/format-size.ts';

const ALL = 'All';
const NAMES = CATEGORIES.map(({ name }) => name);

export function Entries({ entries }: { readonly entries: readonly CatalogueEntryResource[] }): VNode {
  const [words, setWords] = useState<readonly string[]>([]);
  const [picked, setPicked] = useState(ALL);
  const found = entries.filter(({ name, summary }) =>
    words.every((word) => `${name} ${programTitle(name)} ${summary}`.toLowerCase().includes(word)),
  );
  const byCategory = Map.groupBy(found, ({ name }) => categoryOf(name)?.name);
  const shown = NAMES.filter((name) => byCategory.has(name) && (picked === ALL || picked === name));
  function search(text: string): void {
    setWords(text.toLowerCase().split(' '));
    setPicked(ALL);
  }
  return (
    <>
      <RecentInstalls />
      <div class="stack">
        <Field label="Search the catalogue" name="search" placeholder="photos" onInput={search} isOptional />
        <div class="chips" role="group" aria-label="Category">
          {[ALL, ...NAMES].map((name) => (
            <button key={name} aria-pressed={name === picked} onClick={() => setPicked(name)}>
              {name}
            </button>
          ))}
        </div>
      </div>
      {shown.length === 0 && (
        <Empty text="Nothing matches. Other programs run from an image or a Compose file." />
      )}
      {shown.map((category) => (
        <Section key={category} title={category}>
          <div class="tiles catalogue">
            {byCategory.get(category)?.map(({ name, summary, memory_mib }) => (
              <a key={name} class="card tile" href={`#/new/catalogue/${name}`}>
                <Icon name={name} />
                <div>
                  <b>{programTitle(name)}</b>
                  <p class="muted">{summary}</p>
                  <p class="muted">{formatMiB(memory_mib)} of memory</p>
                </div>
              </a>
            ))}
          </div>
        </Section>
      ))}
    </>
  );
}
