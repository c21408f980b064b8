// The part of Papa Parse that is used. Its published types would add those of Node.js to the page.
declare module 'papaparse' {
  interface Step {
    data: string[];
    errors: unknown[];
    /** The position after the row. */
    meta: { cursor: number };
  }
  interface Options {
    delimiter: string;
    newline: string;
    step(row: Step, parser: { abort(): void }): void;
  }
  const Papa: { parse(text: string, options: Options): void };
  export default Papa;
}
