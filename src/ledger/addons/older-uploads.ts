import type { Engine } from '../../ledger/volumes/roles-types.ts';

/**
 * The first CLIs upload their own scripts under these versions, and the agent builds its scripts instead.
 * The lists never grow, because later CLIs ask the agent to deploy.
 */
const POSTGRESQL: ReadonlySet<string | null> = new Set([
  '6d5532abd5a62732324af5e25c70008c4d69a487',
  '4e5576064203a89779f187999d3bd7bb2447daa7',
  '50ae729f9a2fae1cb7447eaade63c4e98efdf4bc',
  '292ef6d27ea4e8949dcbd1be07273e5432a6e47f',
  '7164a2436ec847c279dfefb91a1ab416c541a50b',
  'eb005bb75b2b662727f6126d58697efb42f2642f',
  'cacb87531151cd70875f81901686498ba6a924d5',
  '2b193baf8d4473aa346bc5628a978761633ad76d',
  '6a530e0e489d6672c1cfc9231245653fcc988fa8',
  '476133af8f4561aedae215a3a24ae0b75cd3b416',
  '5be8b5d4aae72fa4fa4d6d2dc886b57a54d01b37',
  '20a282a77c4c333afa8b557be8ad680079f5d510',
  '294f4be85d73ab2092e6221bfa96a5d5382ac371',
  'eae6eb672479ce5f630d7d06477b86adc9d642ad',
  'e76b7a5cbde690b4e11338cb036bf4228ae85225',
]);
const REDIS: ReadonlySet<string | null> = new Set([
  'fe540ebaeba3b4c1c40fb27966458f819ebf30f9',
  '4819c98b46404bd01d58e060a26feb375c406f8a',
  '4396964152295d30825233b4d9216a0939af8744',
  'b29514df9bebcb1ea84b1a53fd79faa25e377499',
]);

/** Recognizes an older CLI's unchanged scripts by the version of their build, which is their hash. */
export function engineOfOlderUpload(version: string | null): Engine | null {
  if (POSTGRESQL.has(version)) return 'postgresql';
  return REDIS.has(version) ? 'redis' : null;
}
