/** The index of the dyno that tries a release that is held back. It follows those of formations and canaries. */
export const TEST_INDEX = 201;

export function isTestDyno({ index }: { readonly index: number }): boolean {
  return index === TEST_INDEX;
}
