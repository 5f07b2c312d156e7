import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../../../programs/folders';
import { description } from './description';
import type { Schema } from './schemaBuilders';

/** The optional OpenAPI description of the vendor, stored outside the repository. */
export const VENDORS_FILE = join(repositoryRoot, '../shared/fixtures/upsun/openapi.json');

export interface OpenApi {
  openapi: string;
  info: unknown;
  paths: Record<string, Record<string, Record<string, unknown>>>;
  components?: { schemas?: Record<string, Schema>; parameters?: Record<string, Schema> };
}

/** Reads the vendor's description. Returns undefined if the file is missing, as in a fresh clone. */
export function readVendorDescription(file = VENDORS_FILE): OpenApi | undefined {
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as OpenApi) : undefined;
}

/**
 * Prepares the vendor's description for validation. Keeps only the operations that we use, and fixes two differences
 * from the real platform: nullable enums get null as a value, and closed resources get HAL's `_links` (Accepted also
 * gets `_embedded`).
 */
export function prepareVendorDescription(vendors: OpenApi): OpenApi {
  const { components, ...rest } = structuredClone(vendors);
  const paths: OpenApi['paths'] = {};
  for (const [path, methods] of Object.entries(description.paths)) {
    const theirs = rest.paths[path];
    if (theirs === undefined) continue;
    paths[path] = Object.fromEntries(
      Object.entries(theirs).filter(([method]) => method in methods),
    );
  }
  addNullToEnums(components);
  for (const name of RESOURCES) {
    const schema = components?.schemas?.[name] as { properties?: Record<string, Schema> };
    Object.assign((schema.properties ??= {}), { _links: { type: 'object' } });
    if (name === 'AcceptedResponse') Object.assign(schema.properties, { _embedded: OBJECT });
  }
  return { ...rest, paths, ...(components === undefined ? {} : { components }) };
}

const OBJECT = { type: 'object' };

/** The resources that have HAL links in responses. */
const RESOURCES = [
  'Project',
  'ProjectCapabilities',
  'ProjectSettings',
  'Environment',
  'Backup',
  'Activity',
  'AcceptedResponse',
];

function addNullToEnums(value: unknown): void {
  if (typeof value !== 'object' || value === null) return;
  if ('nullable' in value && value.nullable === true && 'enum' in value) {
    const values = value.enum as unknown[];
    if (!values.includes(null)) values.push(null);
  }
  for (const inner of Object.values(value)) addNullToEnums(inner);
}
