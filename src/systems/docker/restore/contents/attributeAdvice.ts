import { isClusterBackupError, rewordError } from '../../../../core/errors';

export const ATTRIBUTES_LOST = 'swarm.attributesLost';

/** Says how to restore to a file system that has refused an attribute. */
export function withAttributeAdvice(error: Error): Error {
  if (!isClusterBackupError(error) || !error.message.includes('lsetxattr')) return error;
  return rewordError(error, () => ({
    message: `${error.message} To restore without ACLs and extended attributes, add --accept ${ATTRIBUTES_LOST}.`,
  }));
}
