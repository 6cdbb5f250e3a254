// The machine on which this program runs. An address such as 127.0.0.1 leads to another server on
// each machine, so it names a source only together with its machine.
//
// Threads   Any. The calls block.
#pragma once

#include "base/env.h"
#include "programs/backup/store/writer_record.h"

namespace banyan::backup {

Machine own_machine(Files& files);

// Whether the address is a Unix socket, or its host stands for this machine on every machine.
bool is_local(const Address& address);

}  // namespace banyan::backup
