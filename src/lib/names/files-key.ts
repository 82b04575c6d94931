/** Slots with the same key need the same files unpacked. */
export function filesKey({ slug, root }: { readonly slug: string; readonly root?: string }): string {
  return root === undefined ? slug : `${slug} ${root}`;
}
