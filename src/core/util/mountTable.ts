export interface MountEntry {
  /** `MAJOR:MINOR`. */
  device: string;
  point: string;
  type: string;
}

/** Parses `/proc/PID/mountinfo`, as proc_pid_mountinfo(5) describes it. */
export function parseMountTable(text: string): MountEntry[] {
  const unescape = (path: string) =>
    path.replace(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(parseInt(code, 8)));
  return text.split('\n').flatMap((line) => {
    const fields = line.split(' ');
    const [, , device = '', , point] = fields;
    if (point === undefined) return [];
    const type = fields[fields.indexOf('-') + 1] ?? '';
    return { device, point: unescape(point), type };
  });
}
