/** A parsed copy location. The configuration and manifests store it as one string without secrets. */
export type CopyAddress =
  | {
      kind: 's3';
      bucket: string;
      /** Has no leading or trailing slashes. */
      prefix: string;
      options: Partial<Record<S3Option, string>>;
    }
  /** `remote` is in rclone's own form: `NAME:PATH`. */
  | { kind: 'rclone'; remote: string }
  | { kind: 'folder'; path: string };

/** The options of a bucket's address, `?name=value&…`. Other settings come from the environment and the profile. */
const S3_OPTIONS = {
  endpoint: 'address of an S3-compatible server',
  region: 'region of the bucket',
  profile: 'profile in the AWS configuration files',
  'path-style': 'true or false; default: true if an endpoint is set',
  encryption: 'server-side encryption: AES256 or aws:kms',
  'kms-key': 'id of the key for aws:kms',
  'storage-class': 'e.g. STANDARD_IA',
} as const;

export type S3Option = keyof typeof S3_OPTIONS;

/** Returns the addresses of a cluster's configured locations. */
export function locationsOf({
  policy,
}: {
  policy?: { copies?: readonly { to: string }[] | undefined } | undefined;
}): string[] {
  return policy?.copies?.map(({ to }) => to) ?? [];
}

/** Returns the locations at which copies are made, replaced and deleted. */
export function writableLocations<T extends { to: string; readOnly?: boolean | undefined }>(
  locations: readonly T[] = [],
): T[] {
  return locations.filter(({ readOnly }) => readOnly !== true);
}

/** Whether a text names a remote location, and not a local file or folder. */
export function isRemote(text: string): boolean {
  return /^(s3:\/\/|rclone:)/i.test(text);
}

/** A path that is absolute, or starts with `.` or `~`. Any other text with a colon is an address. */
const FOLDER = /^(?:[/\\]|~(?:[/\\]|$)|\.{1,2}(?:[/\\]|$)|[a-z]:[/\\]|[^:]*$)/i;

/**
 * Parses an address literally: names may contain any character. The type of a location is never guessed, because a
 * mistyped remote would become a folder on the same disk.
 *
 * @param text `s3://BUCKET/PREFIX?option=value`, `rclone:REMOTE:PATH`, or a folder
 * @returns the address, or an error message with the correct spelling
 */
export function parseCopyAddress(text: string): CopyAddress | string {
  if (/^s3:\/\//i.test(text)) return parseBucketAddress(text);
  if (/^rclone:/i.test(text)) {
    const remote = text.slice('rclone:'.length);
    if (/^[^:/\\-][^:/\\]*:/.test(remote) && !hasControlCharacter(remote))
      return { kind: 'rclone', remote };
    return 'Write it as rclone:REMOTE:PATH, with a remote of your rclone configuration (to see them, run "rclone listremotes")';
  }
  return text !== '' && FOLDER.test(text) ? { kind: 'folder', path: text } : spellingHint(text);
}

/**
 * Suggests our spelling for an address in another program's form. It never repeats a login, which may contain a
 * password.
 */
function spellingHint(text: string): string {
  const [, file] = /^file:(?:\/\/)?(\/[^]*)$/i.exec(text) ?? [];
  if (file !== undefined) return `Write a folder as its path: "${file}"`;
  const folder = text.includes('@') ? '' : `, or "./${text}" for a folder on this machine`;
  // The form of restic, with or without a server.
  const [, server, bucket] =
    /^s3:\/*(?:(https?:\/\/[^/@]+)\/+|[^/@]+\.amazonaws\.com\/+)?((?!https?:)[^/@][^@]*)$/i.exec(
      text,
    ) ?? [];
  if (bucket !== undefined) {
    const isAmazon = server === undefined || /\.amazonaws\.com$/i.test(server);
    return `Write "s3://${bucket}${isAmazon ? '' : `?endpoint=${server}`}" for a bucket${folder}`;
  }
  const [, remote, path = ''] =
    /^(?:(?:sftp|ssh|scp):)?(?:[^/]*@)?([^:/\\@]+):(?!\/\/)([^@]*)$/i.exec(text) ?? [];
  if (remote !== undefined && !text.includes('://')) {
    return `Write "rclone:${remote}:${path}" for a remote of your rclone configuration${folder}`;
  }
  return `Use s3://BUCKET/PREFIX, rclone:REMOTE:PATH or a folder${text.includes('://') ? '' : ` ("./…")`}. rclone supports most other storage services`;
}

function parseBucketAddress(text: string): CopyAddress | string {
  const [path, query] = splitOptions(text);
  const [, bucket = '', prefix = ''] = /^s3:\/\/([^/]*)([^]*)$/i.exec(path) ?? [];
  // A secret key may contain slashes.
  if (/^[^/]*(?:@|:[^]*@)/.test(bucket + prefix)) return SECRET_IN_ADDRESS_MESSAGE;
  if (bucket === '' || hasControlCharacter(bucket)) return 'Write it as s3://BUCKET/PREFIX';
  if (/:\d+$/.test(bucket)) {
    const bucketPath = prefix.replace(/^\/+/, '') || 'BUCKET';
    return `Write the server as an option: "s3://${bucketPath}?endpoint=https://${bucket}"`;
  }
  const options: Partial<Record<S3Option, string>> = {};
  for (const [name, value] of new URLSearchParams(query)) {
    if (!Object.hasOwn(S3_OPTIONS, name)) {
      return `Unknown option "${name}": use ${Object.keys(S3_OPTIONS).join(', ')}`;
    }
    options[name as S3Option] = value;
  }
  const { endpoint, 'path-style': pathStyle, encryption } = options;
  if (endpoint !== undefined) {
    const problem = endpointProblem(endpoint);
    if (problem !== undefined) return problem;
  }
  if (pathStyle !== undefined && !['true', 'false'].includes(pathStyle)) {
    return 'Write true or false for path-style';
  }
  if (encryption !== undefined && !['AES256', 'aws:kms'].includes(encryption)) {
    return 'Write AES256 or aws:kms for encryption';
  }
  return { kind: 's3', bucket, prefix: decodePrefix(prefix).replace(/^\/+|\/+$/g, ''), options };
}

/**
 * Decodes `my%20folder`, as all versions have. A text like "100% sure" is not valid encoding, and is used literally.
 */
function decodePrefix(prefix: string): string {
  try {
    return decodeURIComponent(prefix);
  } catch {
    return prefix;
  }
}

const SECRET_IN_ADDRESS_MESSAGE =
  'Do not write keys into the address. Put them into AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or into a profile';

function endpointProblem(endpoint: string): string | undefined {
  try {
    const { protocol, username, password } = new URL(endpoint);
    if (username !== '' || password !== '') return SECRET_IN_ADDRESS_MESSAGE;
    if (protocol === 'http:' || protocol === 'https:') return undefined;
  } catch {
    // Reported below.
  }
  return 'Write the endpoint as an address like https://s3.example.com';
}

/** Only a bucket's address has options. A question mark without an option after it is part of a name. */
function splitOptions(text: string): [path: string, options: string] {
  const [, path = text, options = ''] = /^(s3:\/\/[^]*)\?([\w-]+=[^]*|)$/i.exec(text) ?? [];
  return [path, options];
}

/** If a question mark in the path would be read as the start of options, another one is appended. */
function withOptions(path: string, options: string): string {
  return options === '' && splitOptions(path)[0] === path ? path : `${path}?${options}`;
}

/** The part of an address before its folder names. `rclone:nas:/` and `rclone:nas:` are different locations. */
const ROOT = /^(?:rclone:[^:]*:\/?|s3:\/\/|[a-z]:[/\\]|\/)?/i;

function trimTrailingSlashes(path: string): string {
  const [root = ''] = ROOT.exec(path) ?? [];
  return root + path.slice(root.length).replace(/\/+$/, '');
}

/** Returns the address of a file at a location. The name goes between the path and the options. */
export function joinAddress(address: string, name: string): string {
  const [path, options] = splitOptions(address);
  const top = trimTrailingSlashes(path);
  return withOptions(`${top}${ROOT.exec(top)?.[0] === top ? '' : '/'}${name}`, options);
}

/** Reverses `joinAddress`: returns the name of a file at a location. */
export function nameInAddress(address: string, path: string): string {
  const [top] = splitOptions(joinAddress(address, ''));
  return splitOptions(path)[0].slice(top.length);
}

/** Splits `CLUSTER/FILE` off the end of an address. Returns undefined if it does not end that way. */
export function splitAddress(
  text: string,
): { address: string; cluster: string; file: string } | undefined {
  const [path, options] = splitOptions(text);
  const [root = ''] = ROOT.exec(path) ?? [];
  const [, above = '', cluster, file] =
    /^([^]*\/)?([^/]+)\/([^/]+)$/.exec(path.slice(root.length)) ?? [];
  const top = trimTrailingSlashes(root + above);
  if (cluster === undefined || file === undefined || top === '' || /^s3:\/\/$/i.test(top)) {
    return undefined;
  }
  return { address: withOptions(top, options), cluster, file };
}

function hasControlCharacter(text: string): boolean {
  // eslint-disable-next-line no-control-regex -- They are what is looked for.
  return /[\0-\x1f\x7f]/.test(text);
}

/** Hides the text before an "@" in an invalid address, because it may be a password. */
export function withoutLogin(text: string): string {
  return text.replace(/^([a-z0-9]*:\/*)?[^]*@/i, '$1…@');
}

/** Returns a location's address without its options, for display. */
export function locationText(to: string): string {
  return splitOptions(to)[0];
}
