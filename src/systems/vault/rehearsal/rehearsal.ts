import { coreErrors, hasCode, messageOf } from '../../../core/errors';
import type {
  RehearsalResult,
  SelfRestoringSystem,
  StartRehearsalSystem,
} from '../../../core/ports';
import { compareMinorVersions } from '../../../core/util/versions';
import { hasHttpStatus } from '../../shared/http/jsonApi';
import { vaultErrors } from '../errors';
import { KEYS_NEED } from '../needs';
import { usesAutoUnseal, type VaultFacts, vaultFactsOf } from '../snapshot/facts';
import { askSnapshotKeys } from './keys';
import { loadSnapshot } from './loadSnapshot';
import { isWrongKey, openSnapshot } from './openSnapshot';
import { readBack } from './readBack';
import { checkServerHost, TemporaryServer } from './server';

/** @param system the ID of the cluster type */
export function rehearsalOf(system: string): StartRehearsalSystem<SelfRestoringSystem> {
  return async ({ folder, env, open, report, version }, context) => {
    await checkServerHost({ system, env });
    const server = new TemporaryServer(folder, { system, env }, context.signal);
    const facts = vaultFactsOf(report);
    const keys = usesAutoUnseal(facts) ? undefined : await askSnapshotKeys(facts, context);
    const restoreAndCompare = async (): Promise<RehearsalResult> => {
      const here = await loadSnapshot(server, open, context);
      if (keys === undefined) return { restored: {}, notes: [notProved(facts)], partial: true };
      try {
        const opened = await openSnapshot(server, keys, context);
        const hasNamespaces = report.counts['Namespace'] !== undefined;
        return { ...(await readBack(opened, hasNamespaces, context)), testedNeeds: [KEYS_NEED] };
      } catch (error) {
        throw blame(error, here, version ?? facts.version);
      }
    };
    return {
      title: 'a temporary server without a network',
      restoreAndCompare,
      stop: () => server.stop(),
    };
  };
}

function notProved(facts: VaultFacts): string {
  const reason = usesAutoUnseal(facts)
    ? "The snapshot uses auto-unseal, and a server without a network can't reach the key service. Recovery keys can't unseal it, so keep the key in that service."
    : 'To prove that, rehearse by hand and enter the unseal keys.';
  return `Not proved: that the snapshot unseals, and that its secrets can be read. ${reason}`;
}

/** Only the response of a server that is new enough, and has the right keys, counts against the backup. */
function blame(error: unknown, here: string | undefined, original: string | undefined): unknown {
  if (!hasCode(error, 'hashicorpVault.notUnsealed') && !hasHttpStatus(error, 500)) return error;
  if (error instanceof Error && isWrongKey(error.cause)) return error;
  const message = messageOf(error);
  if (here === undefined || original === undefined || compareMinorVersions(here, original) >= 0)
    return coreErrors.checkAfterRestore({ message });
  return vaultErrors.notUnsealed({
    message: `${message} The rehearsal used version ${here}, and the backup is from ${original}.`,
    next: `Check the keys, put version ${original} on the PATH, and rehearse again.`,
  });
}
