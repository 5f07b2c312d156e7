import { hostname } from 'node:os';

/** Identifies this process in the activity log. */
export function activityOwnerLabel(kind: 'editor' | 'command line' | 'agent'): string {
  return `${hostname()}:${process.pid} (${kind})`;
}
