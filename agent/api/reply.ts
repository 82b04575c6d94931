/** A handler's response. `body` is sent as JSON. */
export type Reply<Result = unknown> = {
  readonly status: number;
  readonly body: Result;
  readonly headers?: Readonly<Record<string, string>>;
};
