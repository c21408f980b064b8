/* What operators set on the page for the whole site. */
#ifndef NODES_API_BRANDING_BRANDING_H
#define NODES_API_BRANDING_BRANDING_H

#include "nodes/api/request.h"

extern const struct endpoint api_site_settings[], api_site_logo[], api_site_pages[];

#endif
