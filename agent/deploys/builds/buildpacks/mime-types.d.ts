declare module 'mime-types' {
  /** Media types by extension, without its dot. */
  export const types: Readonly<Record<string, string>>;
}
