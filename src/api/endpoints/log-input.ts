import { json, post } from '../endpoint.ts';

export const logInputEndpoints = {
  /** `application/logplex-1`, with the credentials of the add-on's `log_input_url`. */
  input: post('/logs/:addon/input', {
    title: "Append an add-on's log lines to its app's log",
    needs: 'nothing',
    status: 202,
    result: json<{ readonly lines: number }>(),
  }),
};
