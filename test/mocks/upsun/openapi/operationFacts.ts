import { NOT_IN_VENDOR_SPEC } from './schemaBuilders';
import type { OpenApi } from './vendorDescription';

/** An operation's request and response, normalized so that two descriptions can be compared. */
export interface OperationFacts {
  parameters: Record<string, unknown>;
  body: unknown;
  reply: unknown;
}

const IGNORED_KEYS = [
  'title',
  'description',
  'example',
  'default',
  'deprecated',
  'nullable',
  NOT_IN_VENDOR_SPEC,
];

interface Described {
  parameters?: {
    name?: string;
    in?: string;
    $ref?: string;
    required?: boolean;
    schema?: unknown;
  }[];
  requestBody?: { content: Content };
  responses: Record<string, { content?: Content }>;
}
type Content = Record<string, { schema: unknown }>;

/**
 * Extracts an operation's names, types, required and nullable fields, enums and formats. Omits prose, and anything
 * marked as an addition to the vendor's description.
 */
export function operationFacts(document: OpenApi, path: string, method: string): OperationFacts {
  const operation = document.paths[path]?.[method] as unknown as Described;
  const { responses, requestBody } = operation;
  const good = responses['200'] ?? responses['2XX'] ?? responses['default'];
  const parameters = (operation.parameters ?? [])
    .map((one) =>
      one.$ref === undefined ? one : (resolveReference(document, one.$ref) as typeof one),
    )
    .filter((one) => !(NOT_IN_VENDOR_SPEC in one));
  return {
    parameters: Object.fromEntries(
      parameters.map(({ name = '', in: location = '', required = false, schema }) => [
        `${location} ${name}`,
        { required, schema: normalizeSchema(document, schema) },
      ]),
    ),
    body: normalizeSchema(document, requestBody?.content['application/json']?.schema),
    reply: normalizeSchema(document, good?.content?.['application/json']?.schema),
  };
}

/** Resolves references, drops prose and additions, and sorts lists. */
function normalizeSchema(document: OpenApi, value: unknown): unknown {
  if (Array.isArray(value)) return value.map((inner) => normalizeSchema(document, inner));
  if (typeof value !== 'object' || value === null) return value;
  const schema = value as Record<string, unknown>;
  if (typeof schema['$ref'] === 'string')
    return normalizeSchema(document, resolveReference(document, schema['$ref']));
  const { allOf } = schema;
  if (Array.isArray(allOf) && allOf.length === 1) return normalizeSchema(document, allOf[0]);
  const { properties, required, enum: values, nullable, ...rest } = schema;
  const kept = Object.entries(rest).filter(([key]) => !IGNORED_KEYS.includes(key));
  return {
    ...Object.fromEntries(kept.map(([key, inner]) => [key, normalizeSchema(document, inner)])),
    ...(nullable === true ? { orNull: true } : {}),
    ...(Array.isArray(values) ? { enum: values.filter((one) => one !== null).sort() } : {}),
    ...(Array.isArray(required) ? { required: [...(required as string[])].sort() } : {}),
    ...(typeof properties === 'object'
      ? {
          properties: Object.fromEntries(
            Object.entries(properties as Record<string, object>)
              .filter(([, inner]) => !(NOT_IN_VENDOR_SPEC in inner))
              .map(([name, inner]) => [name, normalizeSchema(document, inner)]),
          ),
        }
      : {}),
  };
}

function resolveReference(document: OpenApi, reference: string): unknown {
  let found: unknown = document;
  for (const part of reference.split('/').slice(1)) {
    found = (found as Record<string, unknown>)[part];
  }
  return found;
}
