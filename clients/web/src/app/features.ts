// Features that the configuration has turned off. The node names them in the page.

export function isOff(feature: 'uploads' | 'trash' | 'stage'): boolean {
  return document.querySelector(`meta[name="weir-${feature}"][content="no"]`) !== null;
}
