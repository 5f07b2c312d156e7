import * as z from 'zod';
import { parseJson } from '../shared/jsonApi';
import { isTooDeep } from './marathon/tree';

/*
 * Responses of DC/OS. Sources: pages/mesosphere/dcos/2.1/api/backup-restore.yaml of mesosphere/dcos-docs-site (the same
 * from 1.10 to 2.2), and the vendor's test of 1.10 (packages/dcos-integration-test/extra/test_dcos_backup.py of
 * ssylvester87/dcos). They differ, and the service's code was never public, so both forms are accepted and unknown
 * fields are kept.
 */

/** All other fields of a response, unchanged. */
export type Further = [name: string, value: string][];

/** A component of a backup or of a restore. */
export interface WireComponent {
  name: string;
  status: string;
  further: Further;
}

/** A restore, which the documentation only mentions: `restores.component_status.marathon`. */
export interface WireRestore {
  id: string;
  timestamp: string;
  /** Empty if only the components have a status. */
  status: string;
  components: WireComponent[];
  further: Further;
}

/** A backup. The API calls it BackupMetadata. */
export interface WireBackup {
  id: string;
  version: string;
  /** RFC 3339, with up to nine digits of a second. */
  timestamp: string;
  status: string;
  components: WireComponent[];
  /** In the order of the response; empty if it has none. */
  restores: WireRestore[];
  further: Further;
}

type Fields = Record<string, unknown>;

const MAX_TEXT = 4096;

const fieldsSchema = z.record(z.string(), z.unknown());

/** A backup in a response. Only the ID is required. */
export const backupSchema = z
  .looseObject({ id: z.string().min(1).max(256) })
  .transform(({ id, ...rest }): WireBackup => {
    const { dcos_version, timestamp, status, component_status, restores, ...others } = rest;
    return {
      id,
      version: textOf(dcos_version),
      timestamp: textOf(timestamp),
      status: textOf(status),
      components: componentsOf(component_status),
      restores: restoresOf(restores),
      further: furtherOf(others),
    };
  });

/** Unwraps `backup_info`, which the vendor's test expects. The field is missing if there are no backups. */
function unwrapped(value: unknown): unknown {
  const fields = fieldsSchema.safeParse(value);
  if (!fields.success || Array.isArray(value)) return value;
  const { backup_info: info } = fields.data;
  return info ?? (Object.keys(fields.data).length === 0 ? null : value);
}

/** Go encodes an empty list as null. */
export const backupsSchema = z.preprocess(
  unwrapped,
  z
    .array(backupSchema)
    .max(100_000)
    .nullable()
    // Removes duplicates, because views identify backups by ID.
    .transform((list) => [...new Map((list ?? []).map((backup) => [backup.id, backup])).values()]),
);

/** The response to a command: a backup, or a restore with its own ID. Optional, because the list is polled anyway. */
export const answerSchema = z.preprocess(unwrapped, backupSchema.optional().catch(undefined));

/** `GET /dcos-metadata/dcos-version.json` */
export const versionSchema = z.looseObject({
  version: z.string().max(MAX_TEXT).optional().catch(undefined),
  'dcos-variant': z.string().max(MAX_TEXT).optional().catch(undefined),
});

function componentsOf(value: unknown): WireComponent[] {
  const components = fieldsSchema.safeParse(value);
  if (!components.success) return [];
  return Object.entries(components.data).map(([name, said]) => {
    const fields = fieldsSchema.safeParse(said);
    if (!fields.success) return { name, status: textOf(said), further: [] };
    const { status, ...others } = fields.data;
    return { name, status: textOf(status), further: furtherOf(others) };
  });
}

/** Accepts one restore, a list, or a map of restores. */
function restoresOf(value: unknown): WireRestore[] {
  if (Array.isArray(value)) return value.flatMap((one) => restoreOf(one) ?? []);
  const one = restoreOf(value);
  if (one !== undefined) return [one];
  const many = fieldsSchema.safeParse(value);
  if (!many.success) return [];
  return Object.entries(many.data).flatMap(([id, said]) => {
    const restore = restoreOf(said);
    return restore === undefined ? [] : [{ ...restore, id: restore.id || id }];
  });
}

function restoreOf(value: unknown): WireRestore | undefined {
  const fields = fieldsSchema.safeParse(value);
  if (!fields.success) return undefined;
  const { id, timestamp, status, component_status, ...others } = fields.data;
  if (typeof status !== 'string' && typeof component_status !== 'object') return undefined;
  return {
    id: textOf(id),
    timestamp: textOf(timestamp),
    status: textOf(status),
    components: componentsOf(component_status),
    further: furtherOf(others),
  };
}

function furtherOf(fields: Fields): Further {
  return Object.entries(fields)
    .map(([name, value]): [string, string] => [name, textOf(value)])
    .filter(([, value]) => value !== '');
}

function textOf(value: unknown): string {
  if (value === undefined || value === null) return '';
  if (typeof value === 'string') return value.slice(0, MAX_TEXT);
  const isList = Array.isArray(value) && value.every((one) => typeof one === 'string');
  if (isList) return value.join('; ').slice(0, MAX_TEXT);
  return isTooDeep(value)
    ? 'nested too deeply to be shown'
    : JSON.stringify(value).slice(0, MAX_TEXT);
}

const errorSchema = z.looseObject({
  errors: z.array(z.unknown()).optional().catch(undefined),
  title: z.string().optional().catch(undefined),
  description: z.string().optional().catch(undefined),
  message: z.string().optional().catch(undefined),
});

/**
 * Extracts the message of an error response: `{"errors":["…"]}` of the backup service, `{"title","description"}` of the
 * login, or `{"message"}` of Marathon. Returns undefined for anything else.
 */
export function errorWords(text: string): string | undefined {
  const { errors = [], title, description, message } = parseJson(text, errorSchema) ?? {};
  const said = [...errors.map(textOf), title, description, message];
  return said.filter((word) => word !== undefined && word !== '').join('; ') || undefined;
}
