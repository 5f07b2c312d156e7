/** Returns the number for a text such as `512Mi`, `2G` or `100m`. */
export function quantityOf(text: string): number {
  const [, number, unit, isBinary] = /^(.*?)(?:([mkKMGTPE])(i?))?$/.exec(text) ?? [];
  if (unit === 'm') return Number(number) / 1000;
  const power = unit === undefined ? 0 : 'KMGTPE'.indexOf(unit.toUpperCase()) + 1;
  return Number(number) * (isBinary ? 1024 : 1000) ** power;
}
