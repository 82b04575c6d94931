type Row = { readonly kind?: string; readonly created_at: string | null };

/** A destroyed app's volumes reach the trash after it, but the app is what a person should restore. */
export function appsThenNewest(a: Row, b: Row): number {
  return (
    Number(b.kind === 'app') - Number(a.kind === 'app') ||
    (b.created_at ?? '').localeCompare(a.created_at ?? '')
  );
}
