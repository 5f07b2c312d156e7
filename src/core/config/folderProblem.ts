import { sep } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Prefixes of remote locations in restic, rclone and file managers. */
const REMOTE =
  /^(s3|rclone|sftp|rest|b2|gs|azure|azureblob|swift|ssh|scp|smb|cifs|nfs|ftps?|webdav|https?|gdrive|onedrive|dropbox):/i;
/** `nas:/volume`, as in NFS, scp and rsync. A single letter is a Windows drive. */
const ON_HOST = /^[\w.@-]{2,}:\//;
const VARIABLE = /\$\{\w+\}|\$[A-Z][A-Z0-9_]+|%[A-Za-z]\w+%/;

/** The root of a path. A "./" after it means that the rest is literal. */
const ROOT = /^(?:[a-z]:)?[/\\]?/i;
const LITERAL = /^(?:[a-z]:)?[/\\]?\.[/\\]/i;

/**
 * Returns why a configured text can't be a backup folder or of copies, with the correct spelling if there is one.
 *
 * @param separator this system's path separator
 */
export function folderProblem(text: string, separator = sep): string | undefined {
  if (LITERAL.test(text)) return controlCharacterProblem(text);
  if (/^file:/i.test(text)) {
    const path = pathOfUrl(text, separator === '\\');
    return `The backup folder is a path, not an address: write ${path === undefined ? 'its path' : quoted(path)}`;
  }
  if (/^[a-z][a-z0-9+.-]+:\/\//i.test(text) || REMOTE.test(text) || ON_HOST.test(text)) {
    return 'The backup folder is on this machine or on a mounted share, not an address. Write a folder here, and put the address into "copies"';
  }
  const home = /^(?:\$HOME|\$\{HOME\}|%USERPROFILE%|\$env:USERPROFILE)(?=[/\\]|$)/i.exec(text);
  if (home !== null) {
    const rest = text.slice(home[0].length).replaceAll('\\', '/');
    return `Variables are not supported here: write ${quoted(`~${rest}`)}`;
  }
  const [variable] = VARIABLE.exec(text) ?? [];
  if (variable !== undefined) {
    const literal = text.replace(ROOT, '$&./');
    return `Variables are not supported here: write the path that ${variable} contains, or ${quoted(literal)} for a folder with this name`;
  }
  if (/^\s+[/~]/.test(text))
    return `There is a space before the path: write ${quoted(text.trim())}`;
  return pathProblem(text, separator) ?? controlCharacterProblem(text);
}

/**
 * Returns why a configured or typed path can't be a folder on this machine.
 *
 * @param separator this system's path separator
 */
export function pathProblem(text: string, separator = sep): string | undefined {
  const [, user] = /^~([^/\\]+)/.exec(text) ?? [];
  if (user !== undefined) {
    return `"~" works only for your own home folder: write the full path of the home folder of ${quoted(user)}`;
  }
  if (separator === '/' && /^([a-z]:[\\/]|\\\\)/i.test(text)) {
    return 'This is a Windows path, but this machine does not run Windows: write the path as it is here, e.g. "/mnt/c/backups"';
  }
  return undefined;
}

/** The characters that single backslashes produce in JSON: `"C:\backups"` contains a backspace. */
const ESCAPES: Readonly<Record<string, string>> = {
  '\b': 'b',
  '\f': 'f',
  '\n': 'n',
  '\r': 'r',
  '\t': 't',
};

function controlCharacterProblem(text: string): string | undefined {
  if (text.includes('\ufffd')) {
    return 'The path contains an unreadable character: save the file as UTF-8';
  }
  // eslint-disable-next-line no-control-regex -- They are what is looked for.
  if (!/[\0-\x1f\x7f]/.test(text)) return undefined;
  const corrected = text.replace(/[\b\f\n\r\t]/g, (character) => `/${ESCAPES[character] ?? ''}`);
  // eslint-disable-next-line no-control-regex -- As above.
  const spelling = /[\0-\x1f\x7f]/.test(corrected)
    ? ''
    : `: write ${quoted(corrected.replaceAll('\\', '/'))}`;
  return `In JSON, a single backslash starts an escape sequence, so the path was read incorrectly${spelling}`;
}

function pathOfUrl(text: string, windows: boolean): string | undefined {
  try {
    return fileURLToPath(text, { windows });
  } catch {
    return undefined;
  }
}

const quoted = (text: string) => JSON.stringify(text);
