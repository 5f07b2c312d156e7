import type { Readable } from 'node:stream';
import { hasCode, toErrorInfo } from '../../../core/errors';
import type { RunContext, SnapshotUpload } from '../../../core/ports';
import { HttpStatusError } from '../../shared/http/client';
import { REJECTED_UNCHANGED, uploadSnapshot } from '../../shared/raft/upload';
import type { VaultCluster } from '../api/cluster';
import { SNAPSHOT_PATH } from '../api/sys';
import { KEY_SERVICE_ADVICE, vaultErrors } from '../errors';
import { AUTO_UNSEAL_ADVICE, canForce, sourceFacts } from './keyLines';
import { allowsForce, FORCE_PATH } from './plan';
import { type Survey, surveyServers } from './survey';

export interface SentSnapshot extends Survey {
  wasForced: boolean;
}

/** Sends the snapshot without force. Force follows only if Vault refuses the keys, and the user has accepted it. */
export async function sendSnapshot(
  cluster: VaultCluster,
  request: SnapshotUpload,
  context: RunContext,
): Promise<SentSnapshot> {
  const survey = await surveyServers(cluster, context.signal);
  const { leader, seal } = survey;
  const upload = (path: string, stream: Readable) => {
    const settings = {
      path: `/v1/${path}`,
      purpose: 'restore the snapshot',
      headersTimeout: cluster.target.timeouts.apply * 1000,
    };
    let failure: unknown;
    return uploadSnapshot(
      {
        where: leader.where,
        send: (body) =>
          leader.upload({ ...settings, ...body }).catch((error: unknown) => {
            failure = error;
            throw error instanceof Error && error.cause instanceof HttpStatusError
              ? error.cause
              : error;
          }),
        statusError: (response) =>
          refusalError(leader.where, cluster.restoreRightAdvice(path), response, failure),
        notSent: vaultErrors.restoreNotSent,
        unconfirmed: vaultErrors.restoreUnconfirmed,
      },
      { stream, size: request.size },
      context,
    );
  };
  try {
    await upload(SNAPSHOT_PATH, request.stream);
    return { ...survey, wasForced: false };
  } catch (cause) {
    if (!hasCode(cause, 'hashicorpVault.otherKeys')) throw cause;
    if (!canForce(sourceFacts(request), seal)) {
      const refusal = seal.isAutoUnseal
        ? `${leader.where} refused the snapshot: it was made with another key, or the key service does not work. Nothing was changed.`
        : toErrorInfo(cause).message;
      throw vaultErrors.otherSeal({
        message: `${refusal} The restore can't be forced, because the servers would stay sealed permanently.`,
        ...(seal.isAutoUnseal && { next: `${KEY_SERVICE_ADVICE} ${AUTO_UNSEAL_ADVICE}` }),
        cause,
      });
    }
    if (!allowsForce(request) || request.reopen === undefined) throw cause;
    context.log.info(`${leader.where} refused the keys of the snapshot, so the restore is forced.`);
    await upload(FORCE_PATH, await request.reopen());
    return { ...survey, wasForced: true };
  }
}

/** @param cause the client's error for this response, whose message has no secrets */
function refusalError(
  where: string,
  deniedAdvice: string,
  { status, text }: HttpStatusError,
  cause: unknown,
): Error {
  const { message } = toErrorInfo(cause);
  if (status === 400 && text.includes('could not verify hash file')) {
    return vaultErrors.otherKeys({
      message: `${where} refused the snapshot, because it was made with other keys. Nothing was changed.`,
      cause,
    });
  }
  if (status === 403) return vaultErrors.denied({ message, next: deniedAdvice, cause });
  if (status === 413 || /read tcp.*i\/o timeout|body too large/.test(text))
    return vaultErrors.restoreNotSent({ message, cause });
  if (status < 500 || REJECTED_UNCHANGED.test(text))
    return vaultErrors.restoreRejected({ message, cause });
  return vaultErrors.restoreUnconfirmed({ message, cause });
}
