/* The site's description, and what operators set for the whole site. */
#include "nodes/api/subject.h"

extern const struct endpoint api_site[], api_site_settings[], api_site_images[], api_site_pages[];

const struct api_subject api_subject_branding = {
    .endpoints = API_ENDPOINTS(api_site, api_site_settings, api_site_images, api_site_pages)};
