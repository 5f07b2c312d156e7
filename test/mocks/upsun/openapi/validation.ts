import type { Document, OpenAPIBackend, Operation } from 'openapi-backend';
import * as z from 'zod';
import { description } from './description';
import { prepareVendorDescription, readVendorDescription } from './vendorDescription';

export interface ReceivedRequest {
  method: string;
  /** With its query. */
  path: string;
  headers: Readonly<Record<string, string | string[] | undefined>>;
  body: string;
}

/** Validates requests and responses against one OpenAPI document. */
export class ApiValidator {
  private constructor(
    /** The document's name in messages. */
    readonly name: string,
    private readonly api: OpenAPIBackend,
    private readonly strangers: 'refused' | 'passed',
  ) {}

  /** @param strangers how to treat requests and query parameters that are not in the document */
  static async from(name: string, document: unknown, strangers: 'refused' | 'passed') {
    const { OpenAPIBackend } = await import('openapi-backend');
    const api = new OpenAPIBackend({
      // A deep copy, because the library mistakes shared objects for references.
      definition: JSON.parse(JSON.stringify(document)) as Document,
      // Compiles schemas lazily.
      quick: true,
      ajvOpts: { strict: false, allErrors: true, formats },
    });
    await api.init();
    return new ApiValidator(name, api, strangers);
  }

  /** Returns the operation for a request's path and method, if there is one. */
  operation({ method, path }: ReceivedRequest): Operation | undefined {
    return this.api.router.matchOperation({ method, path, headers: {} });
  }

  /** Returns the problems of a request. */
  request(received: ReceivedRequest): string[] {
    const operation = this.operation(received);
    if (operation === undefined) {
      return this.strangers === 'passed' ? [] : ['there is no such operation'];
    }
    const [path = ''] = received.path.split('?');
    const { headers, body } = received;
    const errors = this.api.validator.validateRequest(
      {
        method: received.method,
        path,
        headers: headers as Record<string, string>,
        query: this.query(received.path, operation),
        body: content(headers, body),
      },
      operation,
    ).errors;
    const problems = (errors ?? []).map(
      ({ instancePath, message = '', params }) =>
        `${instancePath} ${message} ${JSON.stringify(params)}`,
    );
    if (operation.requestBody === undefined && body.trim() !== '') {
      problems.push('it takes no body');
    }
    return problems;
  }

  /** Returns the problems of a response. */
  reply(received: ReceivedRequest, status: number, value: unknown): string[] {
    const operation = this.operation(received);
    if (operation === undefined) return [];
    // A lone `default` describes only the successful response.
    if (status >= 400 && 'default' in (operation.responses ?? {})) return [];
    const errors = this.api.validator.validateResponse(value, operation, status).errors;
    return (errors ?? []).map(
      ({ instancePath, message = '', params }) =>
        `${instancePath} ${message} ${JSON.stringify(params)}`,
    );
  }

  /**
   * Converts the query for the library: `filter[x][op]` is nested under `filter[x]`, and repeated parameters become
   * arrays.
   */
  private query(path: string, operation: Operation): Record<string, string | string[]> {
    const query: Record<string, unknown> = {};
    const declared = new Set(
      (operation.parameters ?? []).map((parameter) => ('name' in parameter ? parameter.name : '')),
    );
    const asked = new URLSearchParams(path.split('?')[1] ?? '');
    for (const name of new Set(asked.keys())) {
      const [, outer, inner] = /^(.+\])\[(\w+)\]$/.exec(name) ?? [];
      if (outer !== undefined && inner !== undefined) {
        query[outer] = { ...(query[outer] as object), [inner]: asked.get(name) };
      } else if (this.strangers === 'refused' || declared.has(name)) {
        const values = asked.getAll(name);
        query[name] = values.length > 1 ? values : values[0];
      }
    }
    return query as Record<string, string | string[]>;
  }
}

let shared: Promise<ApiValidator[]> | undefined;

/** The validators, compiled once for all mocks of a process. */
export const sharedValidators = (): Promise<ApiValidator[]> => (shared ??= createValidators());

/** Returns a validator for our own description, and one for the vendor's if it is available. */
export async function createValidators(vendors = readVendorDescription()) {
  const own = await ApiValidator.from("the project's own", description, 'refused');
  if (vendors === undefined) return [own];
  return [
    own,
    await ApiValidator.from("the vendor's", prepareVendorDescription(vendors), 'passed'),
  ];
}

function content(headers: ReceivedRequest['headers'], body: string): string | object | undefined {
  const type = String(headers['content-type'] ?? '').split(';')[0];
  if (body === '') return undefined;
  if (type === 'application/json') return body;
  if (type === 'application/x-www-form-urlencoded') {
    return Object.fromEntries(new URLSearchParams(body));
  }
  return undefined;
}

const is = (schema: z.ZodType) => (value: string) => schema.safeParse(value).success;
const formats = {
  'date-time': is(z.iso.datetime({ offset: true })),
  email: is(z.email()),
  uri: is(z.url()),
  url: is(z.url()),
  uuid: is(z.uuid()),
  ulid: is(z.ulid()),
  float: true as const,
};
