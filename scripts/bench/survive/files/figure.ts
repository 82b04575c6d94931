/** One row of the table. */
export type Figure = {
  readonly name: string;
  readonly found: string;
  readonly aim?: { readonly text: string; readonly isMet: boolean };
};

/** The longest wait for all files to be copied once. */
export const COPY_MS = 900_000;
