import { hash } from 'node:crypto';
import { LayeredMap } from '../layered-map.ts';
import { SharedConfig, type ConfigParts } from '../releases/shared-config.ts';
import { mustRead, type Records } from './records.ts';
import { SavedMap, type Key, type MapHead, type Values } from './saved-map.ts';
import { fromTaggedJson, toTaggedJson, type Tagged } from './tagged-json.ts';

/**
 * The records of one app, one log or the cluster. Writing a value moves its `LayeredMap`s to records of their own, named
 * after their fields, so no two maps in a section may have the same field name.
 */
export class Section implements Values {
  readonly #records: Records;
  readonly #name: string;
  #configKeys: WeakMap<SharedConfig, string> | undefined;

  constructor(records: Records, name: string) {
    this.#records = records;
    this.#name = name;
  }

  find(key: string): unknown {
    const text = this.#records.get(`${this.#name}/${key}`);
    return text === undefined ? undefined : this.decode(text);
  }

  read(key: string): unknown {
    return this.decode(mustRead(this.#records, `${this.#name}/${key}`));
  }

  write(key: string, value: unknown): void {
    this.#records.set(`${this.#name}/${key}`, this.encode(value));
  }

  encode(value: unknown): string {
    return toTaggedJson(value, (instance, field) => this.#tag(instance, field));
  }

  decode(text: string): unknown {
    return fromTaggedJson(text, (tagged) => this.#untag(tagged));
  }

  #tag(value: object, field: string): Tagged {
    if (value instanceof SharedConfig)
      return { $: 'config', v: this.#configKeys?.get(value) ?? this.#saveConfig(value) };
    if (value instanceof LayeredMap) return { $: 'layered', v: this.#saveMap(value, field) };
    throw new Error(`A snapshot cannot hold the ${value.constructor.name} in "${field}"`);
  }

  #untag({ $: tag, v: content }: Tagged): unknown {
    if (tag === 'layered') return LayeredMap.over(new SavedMap(this, content as MapHead));
    const config = new SharedConfig(() => this.read(content as string) as ConfigParts);
    (this.#configKeys ??= new WeakMap()).set(config, content as string);
    return config;
  }

  #saveMap(map: LayeredMap<Key, unknown>, field: string): MapHead {
    const before =
      map.base instanceof SavedMap ? map.base : new SavedMap(this, { field, size: 0, last: null });
    const saved = before.with(map.changes(), map.size);
    if (saved !== before) map.moveTo(saved);
    return saved.head;
  }

  #saveConfig(config: SharedConfig): string {
    const text = this.encode(config.parts);
    const key = `${hash('sha256', text, 'base64url').slice(0, 22)}/config`;
    this.#records.set(`${this.#name}/${key}`, text);
    (this.#configKeys ??= new WeakMap()).set(config, key);
    return key;
  }
}
