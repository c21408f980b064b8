#include "base/system/damage_count.h"

#include "base/metrics.h"

METRIC_STATIC_ARRAY(counter, found, "weir_disk_damage_total",
                    "Damaged, unreadable, lost or outdated files and ranges that this node has "
                    "found, also repaired ones.",
                    [DAMAGED_LOG] = "files=\"log\"", [DAMAGED_VIEWS] = "files=\"views\"",
                    [DAMAGED_MEDIA] = "files=\"media\"", [DAMAGED_BUCKET] = "files=\"bucket\"");

void damage_count(enum damaged_files files)
{
    metric_add(found[files], 1);
}

int64_t damage_counted(enum damaged_files files)
{
    return metric_value(found[files]);
}

const char *damaged_files_name(enum damaged_files files)
{
    static const char *const names[DAMAGED_FILES_KINDS] = {[DAMAGED_LOG] = "log",
                                                           [DAMAGED_VIEWS] = "views",
                                                           [DAMAGED_MEDIA] = "media",
                                                           [DAMAGED_BUCKET] = "bucket"};
    return names[files];
}
