// Finds the webhook endpoints that receive a customer's events. The library cannot tell which of
// them belongs to this application.
import type { Api } from '../http/api.js';

export type Endpoint = {
  id: string;
  sync: boolean;
  paused?: boolean;
  directory: string | null;
  /** If set, the endpoint receives only these event types, and cannot have `sync` enabled. */
  types?: string[] | null;
};

export async function endpointsOf(api: Api, customer: string): Promise<Endpoint[]> {
  const endpoints = await api.request<Endpoint[]>('GET', '/webhooks');
  return endpoints.filter(({ directory }) => !directory || directory === customer);
}

export async function requestSync(api: Api, customer: string): Promise<void> {
  for (const { id, sync } of await endpointsOf(api, customer)) {
    if (sync) await api.request('POST', `/webhooks/${id}/sync`, { directory: customer });
  }
}
