import { hostname, userInfo } from 'node:os';
import { tryParse } from '../../core/util/catchErrors';

export function userAtHost(): string {
  return `${tryParse(() => userInfo().username) ?? 'unknown'}@${hostname()}`;
}

/** Identifies this user and process in the activity log. The log stores the kind nowhere else, so its form is fixed. */
export function activityOwnerLabel(kind: 'editor' | 'command line' | 'agent'): string {
  return `${userAtHost()}:${process.pid} (${kind})`;
}

/** Returns that label for a person: `ann@laptop (editor)`. */
export function ownerText(owner: string): string {
  return owner.replace(/:\d+(?= \()/, '').replace(/\(agent\)$/, '(in the background)');
}

export function isByCommandLine(owner: string): boolean {
  return owner.endsWith('(command line)');
}
