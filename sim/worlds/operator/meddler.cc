#include "sim/worlds/operator/meddler.h"

#include <fmt/format.h>

#include "base/base64.h"
#include "programs/operator/secrets.h"

namespace banyan::sim {

void Meddler::draw(Kinds kinds) {
  kind_ = kinds.begin()[rng_.below(kinds.size())];
  const FakeApi::Objects& all = kubernetes_.all(*kind_);
  object_ = all.empty() ? kubernetes::Object()
                        : std::next(all.begin(), static_cast<int>(rng_.below(all.size())))->second;
}

std::string Meddler::patch(Kinds kinds, const std::string& body) {
  draw(kinds);
  if (!object_.is_null()) CHECK(api_.patch(*kind_, kubernetes::name_of(object_), body));
  return fmt::format("patching the {} {}: {}", kind_->name, kubernetes::name_of(object_), body);
}

std::string Meddler::remove(Kinds kinds, kubernetes::Api::Dependents dependents) {
  draw(kinds);
  if (!object_.is_null()) CHECK(api_.remove(*kind_, object_, dependents));
  return fmt::format("deleting the {} {}{}", kind_->name, kubernetes::name_of(object_),
                     dependents == kubernetes::Api::Dependents::orphaned ? " alone" : "");
}

std::string Meddler::meddle() {
  using namespace kubernetes;
  const auto password_in = [this](const std::string& secret, const std::string& key) {
    const Object* const found = kubernetes_.find(kSecret, secret);
    return found == nullptr ? "" : texts_in(*found)[key];
  };
  const std::string in_use = password_in("shop-internal", "password");
  const bool was_recorded = password_in("shop-operator", "passwords") == in_use;
  std::string done;
  switch (rng_.below(9)) {
    case 0:
      return patch({&kStatefulSet, &kStatefulSet, &kDeployment},
                   fmt::format(R"({{"spec":{{"replicas":{}}}}})", rng_.below(5)));
    case 1:
      return patch({&kService}, R"({"spec":{"selector":{"app":"other"}}})");
    case 2:
      return patch({&kStatefulSet, &kDeployment},
                   R"({"spec":{"template":{"spec":{"containers":[{"image":"other"}]}}}})");
    case 3:
      return patch({&kStatefulSet, &kDeployment, &kService, &kConfigMap, &kBudget, &kSecret},
                   R"({"metadata":{"ownerReferences":null}})");
    case 4:
      return patch({&kPod}, R"({"metadata":{"labels":{"banyan.example.org/role":"primary"}}})");
    case 5:
      return remove({&kStatefulSet}, Api::Dependents::orphaned);
    case 6:
      return remove({&kStatefulSet, &kDeployment, &kService, &kConfigMap, &kBudget, &kPod},
                    Api::Dependents::deleted);
    case 7:
      done = remove({&kSecret}, Api::Dependents::deleted);
      break;
    default:
      done = "replacing the internal password";
      (void)api_.patch(kSecret, "shop-internal",
                       fmt::format(R"({{"data":{{"password":"{}"}}}})",
                                   to_base64(fmt::format("meddled{}", rng_.below(1000)))));
  }
  has_lost_password_ |= !was_recorded;
  return done;
}

}  // namespace banyan::sim
