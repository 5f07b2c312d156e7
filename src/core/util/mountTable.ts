export interface MountEntry {
  /** `MAJOR:MINOR`. */
  device: string;
  /** The folder of the file system that is seen at `point`. */
  root: string;
  point: string;
  type: string;
  /** Such as `/dev/sda1` or `nas:/export`. */
  source: string;
  /** Those of the file system, separated by commas. */
  options: string;
}

const unescape = (path: string) =>
  path.replace(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(parseInt(code, 8)));

/** Returns the mount points in `/etc/fstab`, as fstab(5) describes it. */
export function parseFstab(text: string): string[] {
  return text.split('\n').flatMap((line) => {
    const [source = '', point = ''] = line.trim().split(/\s+/);
    return source.startsWith('#') || !point.startsWith('/') ? [] : unescape(point);
  });
}

/** Parses `/proc/PID/mountinfo`, as proc_pid_mountinfo(5) describes it. */
export function parseMountTable(text: string): MountEntry[] {
  return text.split('\n').flatMap((line) => {
    const fields = line.split(' ');
    const [, , device = '', root = '', point] = fields;
    if (point === undefined) return [];
    const [type = '', source = '', options = ''] = fields.slice(fields.indexOf('-') + 1);
    const paths = { root: unescape(root), point: unescape(point), source: unescape(source) };
    return { device, type, options, ...paths };
  });
}
