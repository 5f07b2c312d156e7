import { maskSharePasswords } from '../../../core/util/redact';
import type { EngineRequest } from './engine';

/** Appends the query string to a path. */
export function withQuery(path: string, query: EngineRequest['query']): string {
  const parameters = Object.entries(query ?? {}).flatMap(([name, value]) =>
    value === undefined
      ? []
      : [[name, typeof value === 'object' ? JSON.stringify(value) : String(value)]],
  );
  if (parameters.length === 0) return path;
  return `${path}?${new URLSearchParams(parameters).toString()}`;
}

/**
 * Extracts the error message: usually `{"message": …}`, or plain text from a proxy. The result is one line of limited
 * length, without the password of a share that failed to mount.
 */
export function parseEngineMessage(text: string): string {
  let message = text;
  try {
    const parsed: unknown = JSON.parse(text);
    if (typeof parsed === 'object' && parsed !== null && 'message' in parsed) {
      message = String(parsed.message);
    }
  } catch {
    // Not JSON.
  }
  const line = maskSharePasswords(message.replace(/\s+/g, ' ').trim());
  return line.slice(0, 2000).replace(/\.$/, '');
}
