/** What an add-on's password says, so that a router can complete a login without any state. */
export type PasswordLabel = {
  readonly user: string;
  readonly database: number;
  /** The add-on began with a plain password. A client that names its user may rely on starting in database 0. */
  readonly wasPlain: boolean;
};

const LABEL = /^(kith_[0-9a-f]{32}_[ab])-(\d{1,5})(p?)-[\w-]+$/;

/** Redis checks the whole text, so a changed label is a wrong password. */
export function labelPassword({ user, database, wasPlain }: PasswordLabel, secret: string): string {
  return `${user}-${database}${wasPlain ? 'p' : ''}-${secret}`;
}

export function parsePasswordLabel(password: string): PasswordLabel | null {
  const [, user, database, mark] = LABEL.exec(password) ?? [];
  return user === undefined ? null : { user, database: Number(database), wasPlain: mark === 'p' };
}
