#include "programs/backup/recording/machine.h"

#include <netdb.h>
#include <unistd.h>

#include <array>
#include <memory>

#include "programs/backup/store/digests.h"

namespace banyan::backup {

// machine-id(5) asks programs not to publish the ID itself.
Machine own_machine(Files& files) {
  std::array<char, 256> name{};
  Machine machine{.host = ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : ""};
  if (const auto id = read_whole_file(files, "/etc/machine-id"); id && !trim(*id).empty())
    machine.id = to_base64(hmac_sha256(trim(*id), "banyan-backup"));
  return machine;
}

// The resolver knows all spellings, and the names that /etc/hosts gives to the loopback interface.
bool is_local(const Address& address) {
  if (!address.path.empty()) return true;
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.host.c_str(), nullptr, nullptr, &found) != 0) return false;
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found, ::freeaddrinfo);
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(each->ai_addr, each->ai_addrlen, text.data(), text.size(), nullptr, 0,
                      NI_NUMERICHOST) != 0)
      continue;
    const Address numeric{.host = text.data(), .port = 0, .path = {}};
    if (numeric.is_loopback() || numeric.host == "0.0.0.0" || numeric.host == "::") return true;
  }
  return false;
}

}  // namespace banyan::backup
