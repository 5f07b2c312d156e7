// The writer of records, for a restore and for an undo.
import { hasCode } from '../../../core/errors';
import type { UndoOutcome } from '../../../core/ports';
import { redact } from '../../../core/util/redact';
import { failureOf, isUnconfirmed, isUnreachable, outcomeOf } from '../../shared/objects/outcomes';
import type { RecordApi, RecordAtPath, RecordWrite } from './recordApi';
import { RecordStores } from './recordStores';

/** Consul accepts a record only after those that it depends on. Other kinds come last. */
const ORDER = [
  'acl/policy',
  'acl/role',
  'acl/token',
  'config/proxy-defaults',
  'config/sameness-group',
  'config/jwt-provider',
  'config/inline-certificate',
  'config/file-system-certificate',
  'config/service-defaults',
  'config/service-resolver',
  'config/service-splitter',
  'config/service-router',
  'config/api-gateway',
];

/** Deletions come first, in reverse order. */
export function inWritingOrder<T extends RecordAtPath>(records: readonly T[]): T[] {
  const rankOf = ({ path, json }: T) => {
    const at = ORDER.findIndex((folder) => path.startsWith(`${folder}/`));
    const rank = 1 + (at < 0 ? ORDER.length : at);
    return json === undefined ? -rank : rank;
  };
  return records.toSorted((a, b) => rankOf(a) - rankOf(b));
}

/**
 * Writes each record unless it has changed, and reports it at once. Entries also depend on each other through their
 * content, e.g. a router on the subset of a resolver. So a rejected record is tried again, as long as others could be
 * written in the meantime.
 *
 * @param isStopped no further record is started
 * @throws the error of a reported write, if the cluster is unreachable
 */
export async function writeRecords(
  api: RecordApi,
  writes: readonly RecordWrite[],
  report: (outcome: UndoOutcome) => void,
  isStopped: () => boolean,
): Promise<void> {
  const stores = new RecordStores(api);
  let pending = inWritingOrder(writes);
  while (pending.length > 0) {
    const rejected = new Map<RecordWrite, unknown>();
    for (const write of pending) {
      if (isStopped()) return;
      try {
        report(outcomeOf(write.path, await stores.of(write.path).write(write)));
      } catch (error) {
        if (hasCode(error, /^consul\.(serverError|notConsul)$/) && !isUnconfirmed(error))
          rejected.set(write, error);
        else report(failureWithoutSecret(write, error));
        if (isUnreachable(error)) throw error;
      }
    }
    if (rejected.size === pending.length) {
      for (const [write, error] of rejected) report(rejectionOf(write, error));
      return;
    }
    pending = [...rejected.keys()];
  }
}

function rejectionOf(write: RecordWrite, error: unknown): UndoOutcome {
  const failure = failureWithoutSecret(write, error);
  if (write.json === undefined || !write.path.startsWith('config/')) return failure;
  const advice = 'If it needs other entries, select "config/" to restore them together.';
  return { ...failure, message: `${failure.message ?? ''} ${advice}` };
}

/** A proxy may quote the request. */
function failureWithoutSecret({ path, json }: RecordWrite, error: unknown): UndoOutcome {
  const failure = failureOf(path, error);
  const secret = json?.['SecretID'];
  if (typeof secret !== 'string' || failure.message === undefined) return failure;
  return { ...failure, message: redact(failure.message, [secret]) };
}
