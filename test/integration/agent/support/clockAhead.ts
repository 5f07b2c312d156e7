// Loaded with --require. It sets the clock of the process ahead by DAYS_AHEAD.

const RealDate = Date;
const now = () => RealDate.now() + Number(process.env['DAYS_AHEAD']) * 86_400_000;

globalThis.Date = new Proxy(RealDate, {
  construct: (target, args): Date => Reflect.construct(target, args.length > 0 ? args : [now()]),
  get: (target, name): unknown => (name === 'now' ? now : Reflect.get(target, name)),
});

export {};
