import assert from 'node:assert/strict';
import { startUpsunMock } from '../../mocks/upsun/server';
import type { UpsunMock, UpsunMockOptions } from '../../mocks/upsun/contract';
import type { Activity, Backup, Environment, RetentionOfType } from '../../mocks/upsun/model';

/** The response fields that these tests read. Responses are validated against the API descriptions. */
export interface Body extends Pick<Environment, 'id' | 'parent' | 'is_dirty'> {
  title: string;
  label: string;
  status: string;
  state: string;
  result: string | null;
  payload: Record<string, unknown>;
  count: number;
  items: Body[];
  data_retention: Record<string, RetentionOfType> & { enabled: boolean };
  _embedded: { activities: [Activity] };
}

export interface Answer {
  status: number;
  headers: Headers;
  /** The response, if it is an object. */
  body: Body;
  /** The response, if it is a list. */
  list: (Activity & Backup & Body)[];
  /** The response, if it is a map of references. */
  refs: Record<string, Body>;
  links: Record<string, { href: string } | undefined>;
  text: string;
}

/** A mock Upsun, and a minimal client for it. */
export interface MockClient {
  mockServer: UpsunMock;
  ask(method: string, path: string, body?: unknown, headers?: object): Promise<Answer>;
  /** Sends a request, and waits for the activity that it starts. */
  done(method: string, path: string, body?: unknown): Promise<Activity>;
}

export async function startMockClient(options: UpsunMockOptions = {}): Promise<MockClient> {
  const mockServer = await startUpsunMock({ step: 2, ...options });
  const token = await exchangeToken(mockServer);
  const ask: MockClient['ask'] = async (method, path, body, headers = {}) => {
    const reply = await fetch(`${mockServer.apiAddress}${path}`, {
      method,
      headers: {
        authorization: `Bearer ${token}`,
        ...(body === undefined ? {} : { 'content-type': 'application/json' }),
        ...headers,
      },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
    const text = await reply.text();
    const isJson = reply.headers.get('content-type') === 'application/json';
    const value: unknown = isJson ? JSON.parse(text) : {};
    return {
      status: reply.status,
      headers: reply.headers,
      body: value as Body,
      list: value as Answer['list'],
      refs: value as Answer['refs'],
      links: (value as { _links?: Answer['links'] })._links ?? {},
      text,
    };
  };
  return {
    mockServer,
    ask,
    done: async (method, path, body) => {
      const accepted = await ask(method, path, body);
      assert.equal(accepted.status, 202, accepted.text);
      const [{ id }] = accepted.body._embedded.activities;
      await mockServer.idle();
      return mockServer.activity(id);
    },
  };
}

/** Exchanges the API token for an access token. */
export async function exchangeToken(
  mockServer: UpsunMock,
  apiToken = mockServer.apiToken,
): Promise<string> {
  const reply = await fetch(`${mockServer.authAddress}/oauth2/token`, {
    method: 'POST',
    headers: {
      authorization: `Basic ${Buffer.from('platform-api-user:').toString('base64')}`,
      'content-type': 'application/x-www-form-urlencoded',
    },
    body: new URLSearchParams({ grant_type: 'api_token', api_token: apiToken }).toString(),
  });
  const body = (await reply.json()) as { access_token?: string; error?: string };
  if (body.access_token === undefined) throw new Error(`${reply.status} ${body.error ?? ''}`);
  return body.access_token;
}
