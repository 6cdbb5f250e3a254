// The families of commands on JSON documents, with the replies of RedisJSON 8.8.
#pragma once

#include "commands/spec.h"

namespace banyan::json_commands {

commands::Family reading_commands();     // GET, MGET, RESP
commands::Family inspecting_commands();  // TYPE, the lengths, OBJKEYS, ARRINDEX, DEBUG
commands::Family storing_commands();     // SET, MSET, MERGE, DEL, CLEAR
commands::Family scalar_commands();      // the changes of numbers, booleans and strings
commands::Family array_commands();       // the changes of arrays

}  // namespace banyan::json_commands
