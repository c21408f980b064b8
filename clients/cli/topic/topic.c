#include "clients/cli/topic/topic.h"

#include "clients/cli/json.h"
#include "net/json/grow.h"

#define ID_SIZE 16

const struct cli_command *const cli_topic_commands[] = {
    &topic_list_command,    &topic_describe_command,
    &topic_create_command,  &topic_configure_command,
    &topic_delete_command,  &topic_defaults_command,
    &topic_compare_command, NULL,
};

json_t *topic_id_json(ProtobufCBinaryData id)
{
    return id.len == ID_SIZE ? cli_json_hex(id.data, id.len) : json_null();
}

json_t *topic_settings_json(Weir__TopicSetting *const *settings, size_t n)
{
    json_t *object = json_object();
    for (size_t i = 0; i < n; i++) {
        object = json_with_field(object, settings[i]->name, json_string(settings[i]->value));
    }
    return object;
}

void topic_settings_print(Weir__TopicSetting *const *settings, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        printf(" %s=%s", settings[i]->name, settings[i]->value);
    }
}
