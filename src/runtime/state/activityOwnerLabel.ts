import { hostname, userInfo } from 'node:os';
import { tryParse } from '../../core/util/catchErrors';

/** Identifies this user and process in the activity log. */
export function activityOwnerLabel(kind: 'editor' | 'command line' | 'agent'): string {
  const user = tryParse(() => userInfo().username) ?? 'unknown';
  return `${user}@${hostname()}:${process.pid} (${kind})`;
}
