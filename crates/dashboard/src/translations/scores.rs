//! Labels of scores.

labels! {
    ScorePoints "Points" "分数"
    PointsByGroup "Points by group" "各子任务得分"
    GroupsPassed "Passed: {}" "通过：{}"
    GroupsNotPassed "Not passed: {}" "未通过：{}"
    GroupsWithoutPoints "Worth no points: {}" "不计分：{}"
    LosesPoints "Loses points" "分数降低"
    GainsPoints "Gains points" "分数提高"
    OnlyScoresChange "Same verdict but a different score: {}" "结果相同但分数改变：{} 个"
    ScoresWillChange "{} submission will keep its verdict but get a different score.|{} submissions will keep their verdicts but get different scores." "{} 个提交的结果不变，分数将改变。|{} 个提交的结果不变，分数将改变。"
    CaseGroup "Group" "子任务"
    CaseGroupRule "Rule" "计分规则"
    CaseGroupRequires "Requires" "依赖"
    WorstCaseDecides "The worst case decides" "按最低分计分"
    AllOrNothing "All or nothing" "全部通过才得分"
    ShareForEachCase "Each case earns a share" "按测试点均分"
    PointsOfGroup "Points for group" "子任务分数"
    RuleOfGroup "Rule for group" "子任务计分规则"
    CasesOfGroup "Cases in group" "子任务的测试点"
    RequirementsOfGroup "Requirements for group" "子任务的依赖"
    OrderOfGroups "Group order" "子任务顺序"
}
