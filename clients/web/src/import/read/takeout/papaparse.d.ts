// The part of Papa Parse that is used. Its published types would bring in those of Node.js.
declare module 'papaparse' {
  interface Result {
    data: string[][];
    errors: { type: string; row?: number }[];
  }
  const Papa: {
    parse(text: string, options: { delimiter: string; newline: '\n'; preview: number }): Result;
  };
  export default Papa;
}
